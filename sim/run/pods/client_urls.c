/* Whether clients that follow the member list can reach the pods. Quorate's own clients do not. */
#include "base/url.h"
#include "journal/member_sets.h"
#include "network_state.h"

static const char *flag_of(const struct pod *pod, const char *name)
{
    const char *value = member_view_flag(pod->m->view, NULL, name);
    return value != NULL ? value : "";
}

static bool leads_to(const struct pod *pod, const struct url *url)
{
    const uint16_t port =
        pod->t->pods->network->ops->port_behind(pod->m->host, url->host, url->port);
    for (struct slice rest = slice_str(flag_of(pod, "listen-client-urls")); rest.len > 0;) {
        struct url own;
        if (url_parse(url_trim(slice_cut(&rest, ',')), &own) == 0 && own.port == port) {
            return true;
        }
    }
    return false;
}

/* The check of the end state reports loopback addresses. */
static bool has_usable_url(const struct pods *pods, const char *urls)
{
    bool is_usable = false;
    for (struct slice rest = slice_str(urls); rest.len > 0;) {
        struct url url;
        if (url_parse(url_trim(slice_cut(&rest, ',')), &url) != 0) {
            continue;
        }
        is_usable |=
            strcmp(url.host, "localhost") == 0 || slice_starts_with(slice_str(url.host), "127.");
        EACH_MEMBER (i, pods->replicas) {
            is_usable |= leads_to(&pods->all[i], &url);
        }
    }
    return is_usable;
}

void pods_check_client_urls(const struct pods *pods)
{
    struct journal *journal = pods->t->journal;
    struct buf text = {.mem = journal->mem};
    for (uint64_t rest = pods->replicas; rest != 0 && pods->network != NULL; rest &= rest - 1) {
        const struct pod *pod = &pods->all[__builtin_ctzll(rest)];
        const char *urls = flag_of(pod, "advertise-client-urls");
        if (*urls != '\0' && !has_usable_url(pods, urls)) {
            buf_printf(
                &text,
                text.len == 0
                    ? "clients in the cluster cannot reach %s at its advertise-client-urls %s"
                    : ", nor %s at %s",
                pod->m->spec->name, urls);
        }
    }
    if (text.len > 0) {
        journal_add_caveat(journal, CAVEAT_WRONG_URL, buf_cstr(&text), 1);
    }
}
