/* Go's function table (pclntab).
 *
 * It begins with a magic number, the bytes 0, 0, the unit of instructions and 8, and words of 8
 * bytes, of which the first is the number of functions. The index has a pair (entry, offset of a
 * record) for each function, sorted by entry, and then the end of the last function. A record
 * begins with the entry, followed by the offset of the name in 4 bytes.
 *
 *   format  magic       fields   the index begins  records from  names from  entries from
 *   1.2     0xfffffffb  8 bytes  after word 0      the table     the table   address 0
 *   1.16    0xfffffffa  8 bytes  at word 6         the index     word 2      address 0
 *   1.18    0xfffffff0  4 bytes  at word 7         the index     word 3      word 2
 *   1.20    0xfffffff1  as 1.18
 *
 * Recent versions leave word 2 empty. The address is then in the runtime's moduledata. */
#include "base/varint.h"
#include "impl.h"

#define HEADER_BYTES 72
/* The fields of moduledata: the table, its names, and later the address of the first function. */
#define MODULE_NAMES 8
#define MODULE_FIRST 160

/* Offsets in a function's record, after its entry. */
#define RECORD_FRAME_SIZES 12
#define RECORD_FILES       16
#define RECORD_LINES       20
#define RECORD_UNIT        28
#define RECORD_BYTES       32

struct table {
    int format;
    size_t field_bytes;
    uint64_t count;
    uint64_t text; /* the address from which entries count */
    struct slice index;
    struct slice records;
    struct slice names;
};

static uint64_t word(struct slice bytes, size_t n)
{
    return load_u64(bytes.ptr + 8 + 8 * n);
}

static uint64_t index_field(const struct table *table, uint64_t n)
{
    const uint8_t *at = table->index.ptr + n * table->field_bytes;
    return table->field_bytes == 4 ? load_u32(at) : load_u64(at);
}

static int format_of(struct slice bytes)
{
    if (bytes.len < HEADER_BYTES ||
        load_u32(bytes.ptr + 4) != (0x08000000U | (uint32_t)isa.unit_bytes << 16)) {
        return 0;
    }
    switch (load_u32(bytes.ptr)) {
    case 0xfffffffb: return 2;
    case 0xfffffffa: return 16;
    case 0xfffffff0: return 18;
    case 0xfffffff1: return 20;
    default: return 0;
    }
}

/* Returns the name of the n-th function; NULL if its record is malformed. */
static const char *name_of(const struct table *table, uint64_t n)
{
    struct slice record = slice_from(table->records, index_field(table, 2 * n + 1));
    if (record.len < 4 || record.len - 4 < table->field_bytes ||
        memcmp(record.ptr, table->index.ptr + 2 * n * table->field_bytes, table->field_bytes) !=
            0) {
        return NULL;
    }
    return elf_text(table->names, load_u32(record.ptr + table->field_bytes));
}

static uint8_t kind_of(const struct table *table, uint64_t n)
{
    struct slice record = slice_from(table->records, index_field(table, 2 * n + 1));
    size_t at = table->format == 18 ? 36 : 40;
    return table->format >= 18 && at < record.len ? record.ptr[at] : 0;
}

/* The fifth field of a record is the offset of its frame sizes, from word 6. */
static struct slice frames_of(const struct table *table, struct slice bytes, uint64_t n)
{
    struct slice record = slice_from(table->records, index_field(table, 2 * n + 1));
    if (table->format < 18 || record.len < 20) {
        return slice_str("");
    }
    return slice_from(slice_from(bytes, word(bytes, 6)), load_u32(record.ptr + 16));
}

/* Returns false if the bytes do not begin with a function table. */
static bool parse(struct slice bytes, struct table *table)
{
    int format = format_of(bytes);
    if (format == 0) {
        return false;
    }
    *table = (struct table){format, format >= 18 ? 4 : 8, word(bytes, 0), 0, bytes, bytes, bytes};
    if (format == 2) {
        table->index = slice_from(bytes, 16);
    } else {
        table->index = table->records = slice_from(bytes, word(bytes, format == 16 ? 6 : 7));
        table->names = slice_from(bytes, word(bytes, format == 16 ? 2 : 3));
        table->text = format == 16 ? 0 : word(bytes, 2);
    }
    return table->index.ptr != NULL && table->count > 0 && table->count <= FUNCTIONS_MAX &&
           2 * table->count + 1 <= table->index.len / table->field_bytes &&
           name_of(table, 0) != NULL && name_of(table, table->count - 1) != NULL;
}

/* Returns the bytes from the start of the table on; none if there is no table. The table of a
 * position-independent program may lie within another section. */
static struct slice find(const struct symbols *symbols, struct table *table)
{
    struct slice bytes = elf_section_named(symbols, ".gopclntab");
    if (parse(bytes, table)) {
        return bytes;
    }
    bytes = elf_bytes(symbols, 0, UINT64_MAX);
    while (bytes.len > 0 && !parse(bytes, table)) {
        bytes = slice_from(bytes, 8);
    }
    return bytes;
}

/* Returns the address of the first function according to moduledata; 0 if that is not found. */
static uint64_t first_function(const struct symbols *symbols, const uint8_t *table,
                               const uint8_t *names)
{
    uint64_t table_address = elf_address_of(symbols, table);
    Elf64_Phdr segment;
    for (size_t i = 0; elf_segment(symbols, i, &segment); i++) {
        if (segment.p_type != PT_LOAD || (segment.p_flags & PF_W) == 0) {
            continue;
        }
        struct slice data = elf_bytes(symbols, segment.p_offset & ~UINT64_C(7), segment.p_filesz);
        for (; data.len >= MODULE_FIRST + 8; data = slice_from(data, 8)) {
            if (load_u64(data.ptr) == table_address &&
                load_u64(data.ptr + MODULE_NAMES) == table_address + (uint64_t)(names - table)) {
                return load_u64(data.ptr + MODULE_FIRST);
            }
        }
    }
    return 0;
}

/* Like find, and completes table->text. */
static struct slice locate(const struct symbols *symbols, struct table *table)
{
    struct slice bytes = find(symbols, table);
    if (bytes.len > 0 && table->format >= 18 && table->text == 0) {
        uint64_t first = first_function(symbols, bytes.ptr, table->names.ptr);
        if (first == 0) {
            return slice_of(NULL, 0);
        }
        table->text = first - index_field(table, 0);
    }
    return bytes;
}

void go_table_add_functions(struct symbols *symbols)
{
    struct table table;
    struct slice bytes = locate(symbols, &table);
    if (bytes.len == 0) {
        return;
    }
    symbols->go_format = table.format;
    symbols->go_start = table.text + index_field(&table, 0);
    symbols->go_end = table.text + index_field(&table, 2 * table.count);
    for (uint64_t n = 0; n < table.count; n++) {
        symbols_add(symbols, (struct function){table.text + index_field(&table, 2 * n),
                                               table.text + index_field(&table, 2 * n + 2),
                                               name_of(&table, n), kind_of(&table, n),
                                               frames_of(&table, bytes, n)});
    }
}

static struct slice values_at(struct slice values, const uint8_t *field)
{
    return load_u32(field) != 0 ? slice_from(values, load_u32(field)) : slice_of(NULL, 0);
}

void go_table_visit(const struct symbols *symbols,
                    void (*visit)(void *data, const struct go_record *function), void *data)
{
    struct table table;
    struct slice bytes = locate(symbols, &table);
    if (bytes.len == 0) {
        return;
    }
    /* Three words locate the compilation units, the names of files and the tables of values. */
    size_t units_word = table.format == 16 ? 3 : 4;
    struct slice values =
        table.format == 2 ? bytes : slice_from(bytes, word(bytes, units_word + 2));
    for (uint64_t n = 0; n < table.count; n++) {
        struct slice record =
            slice_from(table.records, index_field(&table, 2 * n + 1) + table.field_bytes);
        struct go_record function = {.address = table.text + index_field(&table, 2 * n),
                                     .end = table.text + index_field(&table, 2 * n + 2),
                                     .name = name_of(&table, n)};
        if (function.name == NULL || record.len < RECORD_BYTES) {
            continue;
        }
        function.frame_sizes = values_at(values, record.ptr + RECORD_FRAME_SIZES);
        if (table.format != 2) {
            uint64_t unit = load_u32(record.ptr + RECORD_UNIT);
            function.files = values_at(values, record.ptr + RECORD_FILES);
            function.lines = values_at(values, record.ptr + RECORD_LINES);
            function.file_offsets = slice_from(bytes, word(bytes, units_word) + 4 * unit);
            function.file_names = slice_from(bytes, word(bytes, units_word + 1));
        }
        visit(data, &function);
    }
}

/* The table has pairs of varints: a change of the size in zigzag form, and for how much code the
 * new size holds. */
uint64_t go_frame_bytes(const struct function *f, uint64_t pc)
{
    struct reader table = reader_of(f->go_frames);
    uint64_t bytes = UINT64_MAX;
    for (uint64_t end = f->address; end <= pc;) {
        uint64_t change = read_varint(&table);
        if (table.failed || change == 0) {
            return UINT64_MAX;
        }
        bytes += (change & 1) != 0 ? ~(change >> 1) : change >> 1;
        end += read_varint(&table) * isa.unit_bytes;
    }
    return bytes;
}
