/* For all architectures but x86-64. */
#include "base/arch.h"
#include "base/hash.h"

const char *arch_name(void)
{
    return ARCH_NAME;
}

const char *arch_cpu_kind(void)
{
    return NULL;
}

uint32_t crc32c(uint32_t crc, const void *ptr, size_t len)
{
    return crc32c_portable(crc, ptr, len);
}
