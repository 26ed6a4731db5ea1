/* The lines of a run about `holds`: warnings with the line to paste. */
#include "journal/holdings.h"

#include "base/each.h"
#include "base/text.h"
#include "impl.h"

#define LOSSES_SHOWN 3

void print_holdings(const struct journal *journal, struct buf *out)
{
    ARRAY_EACH (item, journal->holding_notes) {
        const struct holding_note *note = *item;
        for (size_t i = 0; i < note->losses.count && i < LOSSES_SHOWN; i++) {
            print_titled(i == 0 ? "warning:" : "", note->losses.items[i], out);
        }
        if (note->losses.count > LOSSES_SHOWN) {
            buf_printf(out, "%*sand %zu more\n", TITLE_COLUMNS, "",
                       note->losses.count - LOSSES_SHOWN);
        }
        if (note->losses.count > 0) {
            print_titled("",
                         "to make that a failure, add the option, or the key under `apps`:", out);
            buf_printf(out, "%*s%s\n%*s%s\n", TITLE_COLUMNS + 2, "",
                       holding_note_options(note, journal->mem), TITLE_COLUMNS + 2, "",
                       holding_note_key(note, journal->mem));
            if (holding_note_doubt(note) != NULL) {
                print_titled("", holding_note_doubt(note), out);
            }
        }
    }
}

static void json_checks(const struct journal *journal, struct json *j)
{
    json_key_array(j, "holds");
    ARRAY_EACH (item, journal->holding_checks) {
        const struct holding_check *check = *item;
        json_object(j);
        json_key_cstr(j, "application", check->app->name);
        if (!holding_is_shared(&check->holding)) {
            json_key_cstr(j, "instance",
                          journal->instances[__builtin_ctzll(check->instances)].name);
        }
        json_key_cstr(j, "holds", holding_text(&check->holding, journal->mem));
        json_key_cstr(j, "state", holding_state_name(check->status.state));
        json_key_bool(j, "was_lost", check->status.was_ever_lost);
        json_object_end(j);
    }
    json_array_end(j);
}

void json_holdings(const struct journal *journal, struct json *j)
{
    if (journal->holding_checks.count > 0) {
        json_checks(journal, j);
    }
    if (journal->holding_notes.count == 0) {
        return;
    }
    json_key_array(j, "suggested_holds");
    ARRAY_EACH (note, journal->holding_notes) {
        json_object(j);
        holding_note_json(*note, journal->mem, j);
        json_object_end(j);
    }
    json_array_end(j);
}
