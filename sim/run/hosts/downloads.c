/* Notes the downloads that fail because the machines have no internet. A script that ignores such a
 * failure does not do what it would do on real machines, so its success proves nothing. A request
 * that only sends data, or whose response is discarded, is no download. */
#include "hosts/downloads.h"

#include "base/each.h"
#include "base/macros.h"
#include "base/text.h"
#include "cluster/scripts.h"
#include "impl.h"

#define NAMES_MAX     256
#define RELEASE_HOSTS "github.com storage.googleapis.com" /* of etcd */

static const struct fetcher {
    const char *name;
    const char *with_value; /* each of these lists options */
    const char *sending;
    const char *method;
    const char *output;
    const char *saving; /* under the name in the URL; NULL: that is the default */
} fetchers[] = {
    {"curl",
     "-A -b -c -C -d -D -e -E -F -H -K -m -o -r -T -u -U -w -x -X -y -Y -z --output --request "
     "--header --proxy",
     "-d -F -T -I --data* --form* --json --upload-file --head", "-X --request", "-o --output",
     "-O --remote-name*"},
    {"wget", "-a -e -i -o -O -P -t -T -U -w --output-document --method --header",
     "--post-* --body-* --spider", "--method", "-O --output-document", NULL}};

static void add_name(struct host *host, struct words *names, struct slice text)
{
    if (names->count < NAMES_MAX) {
        const char *name = journal_shared(host->journal, text);
        if (!words_have(names, name)) {
            words_add(host->mem, names, name);
        }
    }
}

static const char *advice(struct journal *journal, const char *name)
{
    return text_printf(
        journal->mem,
        "Quorate does not support downloads, and %s is no machine of the scenario\nput the file "
        "into your working directory, and use the URL file://" INSTALLED_WORKING_DIR
        "/FILE with curl or get_url, or copy it with scp",
        name);
}

static bool is_outside(const struct hosts *hosts, const char *name)
{
    return *name != '\0' && !word_is_in(name, "127.* 0.0.0.0 localhost [*") &&
           cluster_member_at(&hosts->timeline->cluster, name) == SIZE_MAX;
}

/* A short name or another port is more likely a mistake about the cluster, for which the script is
 * to blame. */
static void on_missed_host(void *data, const char *name, uint16_t port)
{
    struct host *host = data;
    const bool is_of_web = port == 0 || port == 80 || port == 443 || (port >= 8000 && port <= 9000);
    if (!is_outside(host->hosts, name)) {
        return;
    }
    add_name(host, &host->hosts->missed_hosts, slice_str(name));
    if (is_of_web && strchr(name, '.') != NULL) {
        machine_note_lack(host->machine, advice(host->journal, name));
    }
}

static void note_url(struct host *host, struct slice url)
{
    const ptrdiff_t scheme = text_find(url, "://");
    url = slice_from(url, scheme >= 0 ? (size_t)scheme + 3 : 0);
    struct slice address = slice_cut(&url, '/');
    if (slice_find(address, '@') >= 0) {
        (void)slice_cut(&address, '@');
    }
    const struct slice name = slice_cut(&address, ':');
    if (scheme >= 0 && !slice_eq_str(address, "2379") && !slice_eq_str(address, "2380")) {
        add_name(host, &host->hosts->download_hosts, name);
    }
}

static void note_fetcher(struct host *host, const struct fetcher *fetcher, struct slice arguments,
                         bool is_captured)
{
    struct words args = {0};
    struct words urls = {0};
    bool keeps = is_captured || fetcher->saving == NULL;
    bool sends = false;
    while (arguments.len > 0) {
        words_add(host->mem, &args, journal_shared(host->journal, slice_cut(&arguments, '\0')));
    }
    words_add(host->mem, &args, ""); /* so that no option lacks its value */
    struct program p = {.host = host, .name = fetcher->name, .args = args.items};
    while (program_next_permuted(&p, fetcher->with_value, &urls)) {
        sends |= option_is(&p, fetcher->sending) ||
                 (option_is(&p, fetcher->method) && strcmp(p.value, "GET") != 0);
        if (option_is(&p, fetcher->output)) {
            keeps = strcmp(p.value, "-") == 0 ? is_captured : strcmp(p.value, "/dev/null") != 0;
        }
        keeps |= fetcher->saving != NULL && option_is(&p, fetcher->saving);
    }
    for (size_t i = 0; i < urls.count && keeps && !sends; i++) {
        note_url(host, slice_str(urls.items[i]));
    }
    mem_free(host->mem, args.items);
    mem_free(host->mem, urls.items);
}

static void on_executed(void *data, struct slice arguments, bool is_captured)
{
    struct slice program = slice_cut(&arguments, '\0');
    while (slice_find(program, '/') >= 0) {
        (void)slice_cut(&program, '/');
    }
    for (size_t i = 0; i < COUNT(fetchers); i++) {
        if (slice_eq_str(program, fetchers[i].name)) {
            note_fetcher(data, &fetchers[i], arguments, is_captured);
        }
    }
}

/* Reads a record of ansible_plugin.py. On empty machines, the latest etcd is that of --on. */
static void on_task(void *data, struct slice fields)
{
    struct host *host = data;
    const struct slice kind = slice_cut(&fields, '\0');
    (void)slice_cut(&fields, '\0');
    (void)slice_cut(&fields, '\0');
    if (slice_eq_str(kind, "download")) {
        note_url(host, fields);
    } else if (slice_eq_str(kind, "package")) {
        host->hosts->missed_package = journal_shared(host->journal, fields);
    } else if (slice_eq_str(kind, "latest") && !host->hosts->spec.is_unconfigured) {
        host->hosts->missed_package =
            text_printf(host->journal->mem, "the latest %s", journal_shared(host->journal, fields));
    }
}

void downloads_install(struct host *host)
{
    host->files.missed_host = on_missed_host;
    host->files.executed = on_executed;
    host->files.described_task = on_task;
}

const char *hosts_missed_download(const struct hosts *hosts)
{
    struct journal *journal = hosts->timeline->journal;
    if (hosts->has_run_other_etcd) {
        return NULL;
    }
    if (hosts->missed_package != NULL) {
        return text_printf(journal->mem,
                           "Quorate does not support the download of %s\ncopy its file to the "
                           "server, and install it with `apt: {deb: FILE.deb}`",
                           hosts->missed_package);
    }
    /* With a proxy, the missed host is not that of the URL. */
    ARRAY_EACH (name, hosts->download_hosts) {
        if (hosts->missed_hosts.count > 0 && is_outside(hosts, *name)) {
            return advice(journal, *name);
        }
    }
    ARRAY_EACH (name, hosts->missed_hosts) {
        if (word_is_in(*name, RELEASE_HOSTS)) {
            return advice(journal, *name);
        }
    }
    return NULL;
}
