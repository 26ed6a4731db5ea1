/* Finds the spots of each function by the patterns that Go's compiler writes. */
#include "base/sort.h"
#include "base/text.h"
#include "impl.h"

#define LOCKERS 8

struct scan {
    struct mem *mem;
    uint64_t morestack; /* the variant for functions that are no closures */
    struct locker {
        uint64_t address;
        bool is_slow_path;
        struct go_spot check;
    } lockers[LOCKERS];
    size_t locker_count;
    ARRAY(struct go_spot) spots;  /* of the present function */
    struct isa_function function; /* the present one */
};

static bool find_check(const struct scan *s, struct go_spot *spot)
{
    const struct isa_function *f = &s->function;
    struct isa_stack_check check;
    if (!isa_find_stack_check(f, &check) || check.spill - f->address >= f->code.len) {
        return false;
    }
    size_t call = isa_next_call(f, check.spill - f->address);
    while (call != ISA_NONE && isa_call_target(f, call) != s->morestack) {
        call = isa_next_call(f, call + 1);
    }
    *spot = (struct go_spot){.kind = GO_STACK_CHECK,
                             .address = check.address,
                             .len = check.len,
                             .next = check.next,
                             .spill = check.spill,
                             .grow = call != ISA_NONE ? isa_grow_address(f, call) : 0};
    return true;
}

static size_t add_exchanges(struct scan *s)
{
    size_t before = s->spots.count;
    size_t len;
    for (size_t at = 0; (at = isa_next_exchange(&s->function, at, &len)) != ISA_NONE; at++) {
        *ARRAY_PUSH(s->mem, s->spots) =
            (struct go_spot){.kind = GO_FAST_LOCK,
                             .address = s->function.address + (uint32_t)at,
                             .len = (uint32_t)len};
    }
    return s->spots.count - before;
}

/* Adds the calls that take a mutex, and returns their number. */
static uint32_t add_locks(struct scan *s)
{
    uint32_t locks = 0;
    size_t inlined = 0;
    for (size_t at = 0; (at = isa_next_call(&s->function, at)) != ISA_NONE; at++) {
        uint32_t target = isa_call_target(&s->function, at);
        for (const struct locker *l = s->lockers; l < s->lockers + s->locker_count; l++) {
            if (target == l->address) {
                *ARRAY_PUSH(s->mem, s->spots) =
                    (struct go_spot){.kind = GO_LOCK_CALL,
                                     .address = s->function.address + (uint32_t)at,
                                     .len = isa.call_bytes,
                                     .next = target,
                                     .spill = l->check.spill,
                                     .grow = l->check.grow,
                                     .lock = ++locks};
                inlined += l->is_slow_path;
            }
        }
    }
    /* If the numbers differ, one of the exchanges is about something else than a mutex. */
    size_t count = s->spots.count;
    if (inlined > 0 && add_exchanges(s) != inlined) {
        s->spots.count = count;
    }
    return locks;
}

static bool enter(struct scan *s, const struct symbols *symbols, const struct function *f,
                  struct go_spot *check)
{
    s->function = symbols_code(symbols, f);
    return f->end <= INT32_MAX && find_check(s, check);
}

/* Returns false if the function is the slow path of a mutex, and its stack check is unknown. */
static bool add_locker(struct scan *s, const struct symbols *symbols, const struct function *f)
{
    const char *name = f->name + (strncmp(f->name, "internal/", 9) == 0 ? 9 : 0);
    struct locker l = {f->address, strcmp(name, "sync.(*Mutex).lockSlow") == 0, {0}};
    bool locks = l.is_slow_path || strcmp(name, "sync.(*Mutex).Lock") == 0 ||
                 strcmp(name, "sync.(*RWMutex).Lock") == 0 ||
                 strcmp(name, "sync.(*RWMutex).RLock") == 0;
    if (locks && s->locker_count < LOCKERS && enter(s, symbols, f, &l.check)) {
        s->lockers[s->locker_count++] = l;
        return true;
    }
    return !l.is_slow_path;
}

static int by_name(const void *a, const void *b, void *ctx)
{
    (void)ctx;
    return go_name_compare(((const struct go_function *)a)->name,
                           ((const struct go_function *)b)->name);
}

static void add_functions(struct scan *s, const struct symbols *symbols, struct go_code *code)
{
    const struct function *all = symbols->functions.items;
    struct go_function *found = mem_zalloc(s->mem, symbols->functions.count, sizeof(*found));
    const struct slice module = go_main_module(symbols);
    bool is_etcd = false;
    uint8_t wrapper = 1; /* the last of Go's kinds of functions, whose numbers change */
    for (const struct function *f = all; f < all + symbols->functions.count; f++) {
        if (!add_locker(s, symbols, f)) {
            code->unrecognised = "the code of sync.Mutex";
            return;
        }
        is_etcd = is_etcd || strstr(f->name, "etcdserver.(*EtcdServer).") != NULL;
        wrapper = f->go_kind > wrapper ? f->go_kind : wrapper;
    }
    for (const struct function *f = all; f < all + symbols->functions.count; f++) {
        char name[GO_NAME_MAX];
        s->spots.count = 0;
        if (f->go_kind == wrapper || go_name_is_of_runtime(f->name) ||
            !enter(s, symbols, f, ARRAY_PUSH(s->mem, s->spots))) {
            continue;
        }
        uint32_t locks = add_locks(s);
        size_t size = s->spots.count * sizeof(struct go_spot);
        go_name_shorten(f->name, name);
        found[code->count++] = (struct go_function){
            text_copy(s->mem, name),
            is_etcd ? go_name_is_own(f->name) : go_name_is_of_user(f->name, module), locks,
            (uint32_t)s->spots.count, memcpy(mem_alloc(s->mem, size), s->spots.items, size)};
    }
    sort_stable(found, code->count, sizeof(*found), by_name, NULL, s->mem);
    code->functions = found;
}

/* Returns false if runtime.asyncPreempt has no call from a frame with room for all registers. */
static bool find_preemption(const struct symbols *symbols, struct go_code *code)
{
    const uint64_t least_bytes = 30 * sizeof(uint64_t);
    const struct function *f =
        symbols_find(symbols, symbols_address(symbols, "runtime.asyncPreempt"));
    if (f == NULL) {
        return false;
    }
    const struct isa_function function = symbols_code(symbols, f);
    size_t call = isa_next_call(&function, 0);
    uint64_t bytes = call != ISA_NONE ? go_frame_bytes(f, f->address + call) : 0;
    code->preempt_call = function.address + (uint32_t)call;
    code->preempt_frame_bytes = (uint32_t)bytes;
    return bytes >= least_bytes && bytes <= 4 * least_bytes;
}

/* Tries each pattern on functions of the runtime, which every program has. Returns what is missing;
 * NULL if failpoints can work. */
static const char *find_runtime(struct scan *s, const struct symbols *symbols, struct go_code *code)
{
    struct go_spot check;
    size_t len;
    if (symbols->go_format < 18) {
        return "its function table";
    }
    s->morestack = symbols_address(symbols, "runtime.morestack_noctxt");
    code->enter_call = (uint32_t)symbols_address(symbols, "runtime.entersyscallblock");
    code->exit_call = (uint32_t)symbols_address(symbols, "runtime.exitsyscall");
    if (code->enter_call == 0 || code->exit_call == 0) {
        return "runtime.entersyscallblock and runtime.exitsyscall";
    }
    if (isa.has_link_register && !find_preemption(symbols, code)) {
        return "runtime.asyncPreempt";
    }
    const struct function *send =
        symbols_find(symbols, symbols_address(symbols, "runtime.chansend"));
    if (send == NULL || !enter(s, symbols, send, &check) || check.grow == 0) {
        return "the stack checks of its functions";
    }
    for (size_t i = 0; i < symbols->functions.count; i++) {
        const struct isa_function function = symbols_code(symbols, &symbols->functions.items[i]);
        if (go_name_is_of_runtime(symbols->functions.items[i].name) &&
            isa_next_exchange(&function, 0, &len) != ISA_NONE) {
            return NULL;
        }
    }
    return "its compare-and-swap instructions";
}

const struct go_code *go_code_of(const char *path)
{
    static const struct go_code none;
    struct symbols *symbols = symbols_of(path) != NULL ? symbols_map(path) : NULL;
    if (symbols == NULL || (symbols->go_format < 18 && symbols_go_version(symbols) < 18)) {
        return &none;
    }
    struct go_code *code = &symbols->go_code;
    if (code->functions == NULL && code->unrecognised == NULL) {
        struct scan s = {.mem = mem_pool_mem(symbols->pool)};
        code->unrecognised = find_runtime(&s, symbols, code);
        if (code->unrecognised == NULL) {
            add_functions(&s, symbols, code);
        }
    }
    return code;
}
