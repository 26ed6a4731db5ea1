/* Answers queries of DNS (RFC 1035) from the records of the simulated network: addresses, and the
 * servers of services (RFC 2782). Answers may not be cached, so a changed record counts at once.
 *
 * A name with servers also has their addresses, as a headless service of Kubernetes does, unless it
 * begins with an underscore. One below in-addr.arpa points to its server. */
#include "net/translation.h"
#include "socket.h"

#define HEADER_BYTES 12
#define NAME_BYTES   256
#define LABEL_MAX    63
#define TYPE_A       1
#define TYPE_PTR     12
#define TYPE_SRV     33
#define CLASS_IN     1
#define ANSWER_FLAGS 0x8580 /* an answer, authoritative, with recursion desired and available */
#define MALFORMED    1
#define NO_SUCH_NAME 3
#define QUESTION_AT  (0xc000 | HEADER_BYTES) /* stands for the name in the question */

struct question {
    char name[NAME_BYTES]; /* without a dot at the end */
    uint16_t type;
    struct slice bytes; /* empty: it is malformed */
};

static struct net *net_of(const struct native *native)
{
    return world_net(host_world(node_host(native->node)));
}

static void read_question(struct slice query, struct question *question)
{
    struct slice rest = slice_from(query, HEADER_BYTES);
    struct reader reader = reader_of(rest);
    size_t len = 0;
    *question = (struct question){0};
    for (uint8_t size; (size = read_u8(&reader)) != 0;) {
        struct slice label = read_bytes(&reader, size);
        if (reader.failed || size > LABEL_MAX || len + size + 1 >= NAME_BYTES) {
            return;
        }
        if (len > 0) {
            question->name[len++] = '.';
        }
        memcpy(question->name + len, label.ptr, size);
        len += size;
    }
    struct slice type_and_class = read_bytes(&reader, 4);
    if (!reader.failed) {
        question->type = (uint16_t)(type_and_class.ptr[0] << 8 | type_and_class.ptr[1]);
        question->bytes = slice_of(rest.ptr, rest.len - reader.len);
    }
}

int64_t name_server_delay_ns(struct native *native, struct slice query)
{
    struct question question;
    read_question(query, &question);
    return net_dns_wait(net_of(native), question.name);
}

static void add_u16(struct buf *out, size_t value)
{
    buf_add_u8(out, (uint8_t)(value >> 8));
    buf_add_u8(out, (uint8_t)value);
}

static void add_name(struct buf *out, const char *name)
{
    for (struct slice rest = slice_str(name); rest.len > 0;) {
        struct slice label = slice_cut(&rest, '.');
        buf_add_u8(out, (uint8_t)label.len);
        buf_add_slice(out, label);
    }
    buf_add_u8(out, 0);
}

static void begin_record(struct buf *out, uint16_t type, size_t len)
{
    add_u16(out, QUESTION_AT);
    add_u16(out, type);
    add_u16(out, CLASS_IN);
    buf_add_u32(out, 0); /* the time to live */
    add_u16(out, len);
}

static void add_address(struct native *native, struct buf *out, const char *address)
{
    uint32_t number = address_number(native, address);
    begin_record(out, TYPE_A, 4);
    add_u16(out, number >> 16);
    add_u16(out, number);
}

static void add_pointer(struct buf *out, const char *name)
{
    begin_record(out, TYPE_PTR, strlen(name) + 2);
    add_name(out, name);
}

/* Each server gets a priority of its own, so that a resolver keeps their order. */
static void add_server(struct buf *out, const struct env_service *server, size_t priority)
{
    begin_record(out, TYPE_SRV, 6 + strlen(server->host) + 2);
    add_u16(out, priority);
    add_u16(out, 0);
    add_u16(out, server->port);
    add_name(out, server->host);
}

/* Returns the address of the name; NULL if it has neither a record nor a host. */
static const char *find_address(const struct native *native, const char *name)
{
    const struct net *net = net_of(native);
    const struct host *own = node_host(native->node);
    if (native->program->user_files != NULL && address_of_pod(native) == NULL &&
        strcmp(name, host_name(own)) == 0) {
        return host_address(own); /* applications look their own host up */
    }
    const char *address = net_dns_address(net, name);
    return address != name || net_resolve(net, name) != 0 ? address : NULL;
}

/* Appends the records that answer the question, and returns their number. */
static size_t add_records(struct native *native, const struct question *question, struct buf *out)
{
    const struct env_service *servers;
    const size_t server_count = net_dns_find(net_of(native), question->name, &servers);
    const char *address = find_address(native, question->name);
    size_t count = 0;
    if (question->type == TYPE_A && address != NULL) {
        add_address(native, out, address);
        return 1;
    }
    for (size_t i = 0; i < server_count; i++) {
        const size_t before = out->len;
        address = find_address(native, servers[i].host);
        if (question->type == TYPE_SRV) {
            add_server(out, &servers[i], i);
        } else if (question->type == TYPE_PTR) {
            add_pointer(out, servers[i].host);
        } else if (question->type == TYPE_A && question->name[0] != '_' && address != NULL) {
            add_address(native, out, address);
        }
        count += out->len > before;
    }
    return count;
}

void name_server_answer(struct native *native, struct slice query, struct buf *answer)
{
    struct question question;
    const struct env_service *servers;
    struct buf records = {.mem = native->env->mem};
    read_question(query, &question);
    /* The resolver of a pod has the search domains itself. */
    const bool is_short =
        address_of_pod(native) != NULL && net_dns_is_short(net_of(native), question.name);
    const bool exists = !is_short && (find_address(native, question.name) != NULL ||
                                      net_dns_find(net_of(native), question.name, &servers) > 0);
    const unsigned error = exists ? 0 : NO_SUCH_NAME;
    if (!exists && question.type == TYPE_A) {
        channel_note_missed_host(native, question.name, 0);
    }
    add_u16(answer, query.len >= 2 ? (size_t)query.ptr[0] << 8 | query.ptr[1] : 0);
    add_u16(answer, ANSWER_FLAGS | (question.bytes.len == 0 ? MALFORMED : error));
    add_u16(answer, question.bytes.len > 0);
    add_u16(answer, exists ? add_records(native, &question, &records) : 0);
    buf_add_u32(answer, 0); /* no records of authorities, and no additional ones */
    buf_add_slice(answer, question.bytes);
    buf_add_slice(answer, buf_slice(&records));
    buf_fini(&records);
}
