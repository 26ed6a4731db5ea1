/* Program files, and the files of the real machine that their processes have opened. */
#include "impl.h"

size_t native_program_inputs(const struct native_program *program, const char *const **paths)
{
    *paths = (const char *const *)program->inputs;
    return program->input_count;
}
