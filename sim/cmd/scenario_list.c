#define _DEFAULT_SOURCE
#include "scenario_list.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "base/json.h"
#include "base/mem.h"
#include "base/text.h"
#include "campaign/campaign.h"
#include "cmd.h"
#include "explain/topics.h"
#include "inputs/installed.h"
#include "scenario/printed_command.h"
#include "scenario/scenario.h"
#include "shipped/shipped.h"

#define ABOUT_COLUMN 40
#define LINE_WIDTH   100
#define DEPTH_MAX    8 /* of subdirectories; symbolic links can form a loop */

/* Appends the first sentence of a scenario's description, with spaces instead of line feeds. */
static void add_first_sentence(struct buf *out, const char *about)
{
    for (const char *at = about != NULL ? about : ""; *at != '\0'; at++) {
        bool last = at[1] == '\0' || at[1] == ' ' || at[1] == '\n';
        if (*at != '\n' || at[1] != '\0') {
            buf_add_u8(out, *at == '\n' ? ' ' : (uint8_t)*at);
        }
        if ((*at == '.' || *at == '?') && last) {
            return;
        }
    }
}

/* Prints the text, wrapped at spaces. Further lines begin at ABOUT_COLUMN, below the first. */
static void print_in_column(const char *text)
{
    size_t room = LINE_WIDTH - ABOUT_COLUMN;
    while (strlen(text) > room) {
        size_t len = room;
        while (len > 0 && text[len] != ' ') {
            len--;
        }
        len = len == 0 ? room : len;
        cmd_say(stdout, "%.*s\n%*s", (int)len, text, ABOUT_COLUMN, "");
        text += len + (text[len] == ' ');
    }
    cmd_say(stdout, "%s\n", text);
}

static int list_one(const char *path, const char *name, struct json *j, struct mem *mem)
{
    struct buf text;
    struct buf mistakes;
    struct buf about;
    struct scenario *s = NULL;
    size_t count = 0;
    buf_init(&text, mem);
    buf_init(&mistakes, mem);
    buf_init(&about, mem);
    int err = user_file_read(path, SCENARIO_BYTES_MAX, &text, cmd_messages());
    if (err == 0) {
        err = scenario_parse(buf_slice(&text), path, &s, &mistakes, &count);
        cmd_show(stderr, &mistakes);
    }
    if (err == 0) {
        add_first_sentence(&about, s->about);
        if (j != NULL) {
            json_object(j);
            json_key_cstr(j, "name", name);
            json_key_cstr(j, "path", path);
            json_key_str(j, "about", buf_slice(&about));
            json_object_end(j);
        } else {
            bool fits = strlen(name) < ABOUT_COLUMN;
            cmd_say(stdout, "%s%s%*s", name, fits ? "" : "\n",
                    ABOUT_COLUMN - (fits ? (int)strlen(name) : 0), "");
            print_in_column(buf_cstr(&about));
        }
    }
    scenario_free(s);
    buf_fini(&about);
    buf_fini(&mistakes);
    buf_fini(&text);
    return err;
}

static bool is_scenario(const char *file)
{
    return file[0] != '.' && campaign_yaml_ending(file) > 0;
}

/* A directory that has scenarios. */
struct group {
    const char *prefix; /* its path below the listed directory, such as "raft/long/", or "" */
    size_t count;
    struct directory_names files;
};

struct listing {
    const char *folder;
    ARRAY(struct group) groups;
    struct mem *mem;
};

/* Adds the directory `prefix`, and then its subdirectories down to `depth` further levels. Returns
 * false, with errno set, if that directory cannot be read. */
static bool find_groups(struct listing *l, const char *prefix, unsigned depth)
{
    struct group group = {.prefix = prefix};
    struct buf path = {.mem = l->mem};
    buf_printf(&path, "%s/%s", l->folder, prefix);
    if (!shipped_list(buf_cstr(&path), l->mem, &group.files)) {
        return false;
    }
    size_t kept = 0;
    for (size_t i = 0; i < group.files.names.count; i++) {
        char *name = group.files.names.items[i];
        buf_clear(&path);
        buf_printf(&path, "%s/%s%s", l->folder, prefix, name);
        if (!campaign_is_suite_path(buf_cstr(&path), l->mem)) {
            group.files.names.items[kept++] = name;
            group.count += is_scenario(name) ? 1 : 0;
        }
    }
    group.files.names.count = kept;
    if (group.count > 0) {
        *ARRAY_PUSH(l->mem, l->groups) = group;
    }
    for (size_t i = 0; i < group.files.names.count && depth > 0; i++) {
        const char *name = group.files.names.items[i];
        if (name[0] != '.' && !is_scenario(name)) {
            const char *below = text_printf(l->mem, "%s%s/", prefix, name);
            (void)find_groups(l, below, depth - 1); /* fails for a file */
        }
    }
    return true;
}

/* Lists the scenarios of a group, and sets `path` to that of the last one. Returns false if a file
 * has errors. */
static bool list_group(const char *folder, const struct group *group, struct json *j,
                       struct buf *path)
{
    struct buf name = {.mem = path->mem};
    bool good = true;
    for (size_t i = 0; i < group->files.names.count; i++) {
        const char *file = group->files.names.items[i];
        if (!is_scenario(file)) {
            continue;
        }
        buf_clear(path);
        buf_printf(path, "%s/%s%s", folder, group->prefix, file);
        buf_clear(&name);
        buf_printf(&name, "%s%.*s", group->prefix, (int)(strlen(file) - campaign_yaml_ending(file)),
                   file);
        good = list_one(buf_cstr(path), buf_cstr(&name), j, path->mem) == 0 && good;
    }
    return good;
}

/* Appends what has to precede the listed names of a shipped directory in a command. */
static void add_name_prefix(struct buf *out, const char *folder)
{
    const char *below = folder + strlen(shipped_directory());
    if (*below == '\0') {
        return;
    }
    buf_printf(out, "%s/", below + 1);
    for (size_t i = 0; installed_group(i) != NULL; i++) {
        if (strcmp(buf_cstr(out), installed_group(i)) == 0) {
            buf_clear(out);
        }
    }
}

static int list_scenarios(const struct listing *l, bool is_shipped, bool as_json)
{
    struct buf path = {.mem = l->mem};
    struct buf out = {.mem = l->mem};
    struct json j;
    bool good = true;
    json_init(&j, &out);
    json_array(&j);
    for (size_t i = 0; i < l->groups.count; i++) {
        good = list_group(l->folder, &l->groups.items[i], as_json ? &j : NULL, &path) && good;
    }
    json_array_end(&j);
    if (as_json) {
        buf_add_str(&out, "\n");
        cmd_json(&out);
    } else {
        buf_clear(&out);
        printed_command_write(&(struct printed_command){.verb = "run"}, &out);
        buf_add_u8(&out, ' ');
        if (is_shipped) {
            add_name_prefix(&out, l->folder);
            buf_add_str(&out, "NAME");
        } else {
            text_shell_path(&out, buf_cstr(&path));
        }
        cmd_say(stdout, "\nRun one: %s\n", buf_cstr(&out));
    }
    return good ? EXIT_PASS : EXIT_INVALID;
}

static void print_overview(const struct listing *l)
{
    struct buf out = {.mem = l->mem};
    size_t total = 0;
    topics_write_campaigns(&out);
    buf_printf(&out, "\n%-22s%s\n", "directory", "scenarios");
    for (size_t i = 0; i < l->groups.count; i++) {
        const struct group *group = &l->groups.items[i];
        struct slice name = slice_str(group->prefix[0] != '\0' ? group->prefix : "(top level)/");
        buf_printf(&out, "  %-20.*s%9zu\n", (int)name.len - 1, (const char *)name.ptr,
                   group->count);
        total += group->count;
    }
    buf_printf(&out,
               "\nList a directory: quorate scenario list questions\n"
               "List all %zu, the top level first: quorate scenario list --all\n"
               "Run one: quorate run leader-crash --on sim:etcd\n"
               "Find the question for a message of etcd: quorate explain \"MESSAGE\"\n",
               total);
    cmd_show(stdout, &out);
}

int scenario_list_print(const char *folder, bool all, bool as_json)
{
    struct mem_pool *pool = mem_pool_new(UINT64_C(1) << 30, -1);
    struct listing l = {.folder = folder, .mem = mem_pool_mem(pool)};
    struct buf own = {.mem = l.mem};
    int code = EXIT_INVALID;
    bool is_shipped = folder == NULL ||
                      (!shipped_path_is_directory(folder) && installed_find_shipped(folder, &own) &&
                       shipped_path_is_directory(buf_cstr(&own)));
    if (is_shipped) {
        l.folder = folder == NULL ? shipped_directory() : buf_cstr(&own);
    }
    if (!find_groups(&l, "", is_shipped || all ? DEPTH_MAX : 0)) {
        cmd_say(stderr, "quorate: %s: %s\n", l.folder, strerror(errno));
    } else if (l.groups.count == 0) {
        cmd_say(stderr, "quorate: %s: no .yaml file is in there\n", l.folder);
    } else if (folder == NULL && !all && !as_json && isatty(STDOUT_FILENO) == 1) {
        print_overview(&l);
        code = EXIT_PASS;
    } else {
        code = list_scenarios(&l, is_shipped, as_json);
    }
    mem_pool_free(pool);
    return code;
}
