#include "audit/audit.h"

#include "quorated/run.h"

/* The audit reads quorated only through its API. */
void quorated_audit(const struct phase_host *host)
{
    static const struct inspector none;
    final_audit(host, &none);
}
