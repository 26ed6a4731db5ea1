#include "output/listed_origin.h"

#include "base/json.h"
#include "failure.h"

void output_listed_origin(const struct journal *journal, const struct run_failure *listed,
                          struct buf *lines, struct buf *json)
{
    const struct failure *f = failure_of(journal, listed);
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    const struct scene scene = scene_with_origin(journal, f, mem_pool_mem(pool));
    struct json j;
    buf_add_str(lines, "when:    ");
    origin_write_interval(&scene, lines);
    buf_add_str(lines, "\nculprit: ");
    origin_write_culprit(&scene, lines);
    buf_add_str(lines, "\n");
    json_init(&j, json);
    origin_write_json(&scene, &j);
    mem_pool_free(pool);
}
