#include "runbook_check/effect_line.h"

struct effect_line effect_line_of(const struct journal *journal)
{
    (void)journal;
    return (struct effect_line){.obstacle = "the state of the cluster was not read"};
}
