#include "rules/table.h"
#include "systems/systems.h"

const struct checker checker_table[] = {
#define CHECKER(NAME, FUNCTION, STAGE, ...) {NAME, FUNCTION, STAGE, .rule = __VA_ARGS__},
#include "systems/checkers.def"
    {0}};
