/* Reads each file once, and looks its functions up. */
#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/bisect.h"
#include "base/sort.h"
#include "impl.h"

static struct symbols *latest; /* the list of all files that were read */

void symbols_add(struct symbols *symbols, struct function function)
{
    if (function.name != NULL && function.address < function.end &&
        symbols->functions.count < FUNCTIONS_MAX) {
        *ARRAY_PUSH(mem_pool_mem(symbols->pool), symbols->functions) = function;
    }
}

static int by_address(const void *a, const void *b, void *ctx)
{
    uint64_t first = ((const struct function *)a)->address;
    uint64_t second = ((const struct function *)b)->address;
    (void)ctx;
    return (first > second) - (first < second);
}

/* Sorts the functions. Of several names of one function, the one that was added first stays. */
static void sort_functions(struct symbols *symbols)
{
    struct function *all = symbols->functions.items;
    size_t kept = 0;
    sort_stable(all, symbols->functions.count, sizeof(*all), by_address, NULL,
                mem_pool_mem(symbols->pool));
    for (size_t i = 0; i < symbols->functions.count; i++) {
        if (kept == 0 || all[i].address != all[kept - 1].address) {
            all[kept++] = all[i];
        }
    }
    symbols->functions.count = kept;
}

static struct symbols *read_file(int fd, const struct stat *identity)
{
    size_t size = (size_t)identity->st_size;
    if (!S_ISREG(identity->st_mode) || size < sizeof(Elf64_Ehdr)) {
        return NULL;
    }
    uint8_t *image = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_PRIVATE, fd, 0);
    if (image == MAP_FAILED) {
        return NULL;
    }
    if (memcmp(image, ELFMAG, SELFMAG) != 0 || image[EI_CLASS] != ELFCLASS64) {
        (void)munmap(image, size);
        return NULL;
    }
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    struct symbols *symbols = mem_alloc(mem_pool_mem(pool), sizeof(*symbols));
    *symbols = (struct symbols){
        .next = latest, .identity = *identity, .pool = pool, .image = image, .size = size};
    memcpy(&symbols->header, image, sizeof(symbols->header));
    latest = symbols;
    return symbols;
}

static bool is_same_file(const struct stat *a, const struct stat *b)
{
    return a->st_dev == b->st_dev && a->st_ino == b->st_ino && a->st_size == b->st_size &&
           a->st_ctim.tv_sec == b->st_ctim.tv_sec && a->st_ctim.tv_nsec == b->st_ctim.tv_nsec;
}

struct symbols *symbols_map(const char *path)
{
    struct stat identity;
    struct symbols *symbols = NULL;
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0) {
        return NULL;
    }
    if (fstat(fd, &identity) == 0) {
        symbols = latest;
        while (symbols != NULL && !is_same_file(&symbols->identity, &identity)) {
            symbols = symbols->next;
        }
        symbols = symbols != NULL ? symbols : read_file(fd, &identity);
    }
    (void)close(fd);
    return symbols;
}

const struct symbols *symbols_of(const char *path)
{
    struct symbols *symbols = symbols_map(path);
    if (symbols != NULL && !symbols->has_functions) {
        symbols->has_functions = true;
        if (symbols->header.e_type == ET_DYN) {
            elf_relocate(symbols);
        }
        go_table_add_functions(symbols);
        elf_add_functions(symbols);
        sort_functions(symbols);
    }
    return symbols;
}

void symbols_forget(int fd)
{
    struct stat identity;
    if (fstat(fd, &identity) != 0) {
        return;
    }
    for (struct symbols **link = &latest; *link != NULL; link = &(*link)->next) {
        struct symbols *symbols = *link;
        if (is_same_file(&symbols->identity, &identity)) {
            *link = symbols->next;
            (void)munmap(symbols->image, symbols->size);
            mem_pool_free(symbols->pool);
            return;
        }
    }
}

uint64_t symbols_address(const struct symbols *symbols, const char *name)
{
    for (size_t i = 0; i < symbols->functions.count; i++) {
        if (strcmp(symbols->functions.items[i].name, name) == 0) {
            return symbols->functions.items[i].address;
        }
    }
    return 0;
}

bool symbols_have_suffix(const struct symbols *symbols, const char *suffix)
{
    const size_t wanted = strlen(suffix);
    for (size_t i = 0; i < symbols->functions.count; i++) {
        const char *name = symbols->functions.items[i].name;
        const size_t len = strlen(name);
        if (len >= wanted && memcmp(name + len - wanted, suffix, wanted) == 0) {
            return true;
        }
    }
    return false;
}

const struct function *symbols_find(const struct symbols *symbols, uint64_t address)
{
    const struct function *all = symbols->functions.items;
    size_t at; /* becomes the number of functions that begin at or before the address */
    BISECT(at, symbols->functions.count, all[at].address <= address);
    return at > 0 && address < all[at - 1].end ? &all[at - 1] : NULL;
}

struct isa_function symbols_code(const struct symbols *symbols, const struct function *function)
{
    return (struct isa_function){
        (uint32_t)function->address,
        elf_loaded_at(symbols, function->address, function->end - function->address)};
}

const char *symbols_name(const struct symbols *symbols, uint64_t address)
{
    const struct function *function = symbols_find(symbols, address);
    return function != NULL ? function->name : NULL;
}

int symbols_go_format(const struct symbols *symbols)
{
    return symbols->go_format;
}

void symbols_go_range(const struct symbols *symbols, uint64_t *start, uint64_t *end)
{
    *start = symbols->go_start;
    *end = symbols->go_end;
}
