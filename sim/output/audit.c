/* Says what the final audit has looked at. */
#include "base/macros.h"
#include "impl.h"

void write_audit(const struct journal *journal, struct buf *out)
{
    const struct audit_record *audit = &journal->audit;
    const struct {
        const char *words;
        uint64_t members;
    } parts[] = {{"read the state of", audit->read},
                 {"could not read", audit->unread},
                 {"read the database of", audit->stored},
                 {"called every RPC at", audit->exercised},
                 {"tested a bare quorum without", journal->examination.isolated},
                 {"restarted", audit->restarted},
                 {"shut down", audit->stopped}};
    const char *separator = "";
    for (size_t i = 0; i < COUNT(parts); i++) {
        if (parts[i].members == 0) {
            continue;
        }
        buf_printf(out, "%s%s", separator, parts[i].words);
        separator = " ";
        for (size_t m = 0; m < journal->member_count; m++) {
            if ((parts[i].members & bit(m)) != 0) {
                buf_printf(out, "%s%s", separator, journal->members[m].spec->name);
                separator = ", ";
            }
        }
        separator = "; ";
    }
}
