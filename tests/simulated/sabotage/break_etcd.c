/* break_etcd ETCD hang|skip FUNCTION OUT: copies etcd with one function broken. */
#include <stdio.h>
#include <string.h>

#include "support/broken_etcd.h"

int main(int argc, char **argv)
{
    if (argc != 5) {
        (void)fputs("usage: break_etcd ETCD hang|skip FUNCTION OUT\n", stderr);
        return 2;
    }
    enum breakage how = strcmp(argv[2], "hang") == 0 ? FUNCTION_HANGS : FUNCTION_DOES_NOTHING;
    broken_etcd_write(argv[1], argv[3], how, argv[4]);
    return 0;
}
