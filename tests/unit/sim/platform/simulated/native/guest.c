#include "guest.h"

int main(int count, char **args)
{
    const struct guest_case *const lists[] = {machine_cases, loop_cases,    thread_cases,
                                              socket_cases,  process_cases, cpu_cases};
    CHECK(count >= 2 && setvbuf(stdout, NULL, _IOLBF, 0) == 0);
    for (size_t i = 0; i < sizeof(lists) / sizeof(lists[0]); i++) {
        for (const struct guest_case *one = lists[i]; one->name != NULL; one++) {
            if (strcmp(one->name, args[1]) == 0) {
                one->run(args + 2);
                return 0;
            }
        }
    }
    return 2;
}
