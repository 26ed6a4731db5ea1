/* Random commands of an operator beside membership changes: compactions, defragmentations, changes
 * of users and roles, authentication for a while, and `alarm disarm`. */
#include "impl.h"

#include "base/assert.h"
#include "base/duration.h"
#include "base/text.h"
#include "journal/command.h"
#include "scenario/command.h"

#define WORDS_MAX 10
#define DISABLE   "--user=" OPERATOR " auth disable"
#define NAMES     2 /* number of random users, and of random roles */

const char *operator_login(struct nemesis *nemesis)
{
    const struct scenario *s = nemesis->scenario;
    const char *password = s->app_count > scenario_tool_count(s)
                               ? root_password(&nemesis->journal->calls, 0, nemesis->mem)
                               : NULL;
    bool is_one_word = password != NULL && strpbrk(password, " \t\n\"'\\$") == NULL;
    return is_one_word ? text_printf(nemesis->journal->mem, "--user=root:%s", password) : NULL;
}

size_t command_line(struct nemesis *nemesis, enum nemesis_kind kind, const char *text, size_t after,
                    int64_t delay_ns)
{
    size_t index;
    struct step *step = nemesis_step(nemesis, kind, ACTION_CTL, &index);
    struct ctl_action *ctl = &step->action.ctl;
    struct slice rest = slice_str(text);
    ctl->text = text;
    ctl->words = mem_zalloc(nemesis->mem, WORDS_MAX, sizeof(ctl->words[0]));
    while (rest.len > 0) {
        struct word_part *part = mem_zalloc(nemesis->mem, 1, sizeof(*part));
        ASSERT(ctl->word_count < WORDS_MAX);
        part->text = text_copy_slice(nemesis->journal->mem, slice_cut(&rest, ' '));
        ctl->words[ctl->word_count++] = (struct word){part, 1};
    }
    (void)ctl_action_parse(ctl, nemesis->mem);
    nemesis_after(nemesis, index, after, delay_ns);
    return index;
}

static size_t draw_line(struct nemesis *nemesis, const char *text, size_t after, int64_t delay_ns)
{
    return command_line(nemesis, NEMESIS_COMMANDS, text, after, delay_ns);
}

/* Half of these commands wait longer than a member's request timeout, so that the member has to end
 * a request that was lost. */
static size_t draw_single(struct nemesis *nemesis, const char *text)
{
    bool patient = rng_chance(&nemesis->rng, 500000);
    const char *login = operator_login(nemesis);
    text = login != NULL ? text_printf(nemesis->journal->mem, "%s %s", text, login) : text;
    return draw_line(nemesis,
                     patient ? text_printf(nemesis->journal->mem, "--command-timeout=10s %s", text)
                             : text,
                     SIZE_MAX, 0);
}

/* Draws a compaction. Most revisions that it removes are old, but sometimes only the newest one is
 * left. */
static size_t draw_compaction(struct nemesis *nemesis)
{
    revision_t newest = 1;
    for (size_t i = 0; i < nemesis->journal->member_count; i++) {
        newest = nemesis->journal->members[i].revision > newest
                     ? nemesis->journal->members[i].revision
                     : newest;
    }
    revision_t back =
        (revision_t)rng_below(&nemesis->rng, UINT64_C(1) << rng_below(&nemesis->rng, 9));
    return draw_single(nemesis, text_printf(nemesis->journal->mem, "compaction %lld",
                                            (long long)(back < newest ? newest - back : 1)));
}

static size_t draw_users(struct nemesis *nemesis)
{
    static const char *const lines[] = {"user add u%d --no-password",
                                        "user delete u%d",
                                        "role add r%d",
                                        "role delete r%d",
                                        "user grant-role u%d r%d",
                                        "user revoke-role u%d r%d",
                                        "role grant-permission r%d readwrite k%d"};
    struct rng *rng = &nemesis->rng;
    const char *line = lines[rng_below(rng, sizeof(lines) / sizeof(lines[0]))];
    struct buf text;
    buf_init(&text, nemesis->mem);
    for (const char *at = line; *at != '\0'; at++) {
        if (*at == '%') {
            buf_printf(&text, "%d", (int)rng_below(rng, NAMES));
            at++;
        } else {
            buf_add_u8(&text, (uint8_t)*at);
        }
    }
    return draw_single(nemesis, buf_cstr(&text));
}

/* Draws the commands that enable authentication, with the user root, and disable it again. */
static size_t draw_authentication(struct nemesis *nemesis)
{
    const struct range *length = &nemesis->scenario->nemesis[NEMESIS_COMMANDS].duration;
    size_t last = draw_line(nemesis, "user add " OPERATOR, SIZE_MAX, 0);
    last = draw_line(nemesis, "role add root", last, 0);
    last = draw_line(nemesis, "user grant-role root root", last, 0);
    last = draw_line(nemesis, "auth enable", last, 0);
    return draw_line(nemesis, DISABLE, last, rng_range(&nemesis->rng, length->low, length->high));
}

/* True if authentication may still be enabled, because the command that disables it had no answer.
 */
static bool is_left_enabled(const struct nemesis *nemesis, size_t last)
{
    return nemesis->journal->ops.items[nemesis->journal->steps[last].op].outcome == LOAD_UNKNOWN;
}

/* Draws authentication. There is a single operator for it, so that the order of the commands is
 * known, who repeats `auth disable` until it succeeds. */
static void draw_next_authentication(struct nemesis *nemesis)
{
    size_t last = nemesis->disable;
    if (last != SIZE_MAX && nemesis->journal->steps[last].phase != STEP_FINISHED) {
        return;
    }
    nemesis->disable = last != SIZE_MAX && is_left_enabled(nemesis, last)
                           ? draw_line(nemesis, DISABLE, SIZE_MAX, 0)
                           : draw_authentication(nemesis);
}

void command_draw(struct nemesis *nemesis)
{
    enum nemesis_command command = (enum nemesis_command)nemesis_pick(
        nemesis, nemesis->scenario->nemesis[NEMESIS_COMMANDS].variants);
    size_t index = SIZE_MAX;
    switch (command) {
    case DRAW_COMPACT: index = draw_compaction(nemesis); break;
    case DRAW_DEFRAGMENT: index = draw_line(nemesis, "defrag", SIZE_MAX, 0); break;
    case DRAW_USERS: index = draw_users(nemesis); break;
    case DRAW_AUTHENTICATION: draw_next_authentication(nemesis); return;
    case DRAW_DISARM: index = draw_single(nemesis, "alarm disarm"); break;
    case DRAW_COMMANDS: UNREACHABLE();
    }
    change_endpoint(nemesis, &nemesis->scenario->steps[index].action.ctl);
}
