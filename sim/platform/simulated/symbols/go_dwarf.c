/* Translates Go's tables of lines and frame sizes into DWARF 3. Each function becomes a compilation
 * unit, with the short name that failpoints use too. */
#include "base/macros.h"
#include "base/varint.h"
#include "impl.h"

/* Numbers from the DWARF standard. */
enum {
    VERSION = 3,
    TAG_COMPILE_UNIT = 0x11,
    TAG_SUBPROGRAM = 0x2e,
    ATTRIBUTE_NAME = 0x03,
    ATTRIBUTE_STMT_LIST = 0x10,
    ATTRIBUTE_LOW_PC = 0x11,
    ATTRIBUTE_HIGH_PC = 0x12,
    FORM_ADDR = 0x01,
    FORM_DATA4 = 0x06,
    FORM_STRING = 0x08,
    LNS_COPY = 1,
    LNS_ADVANCE_PC = 2,
    LNS_ADVANCE_LINE = 3,
    LNS_SET_FILE = 4,
    LNE_END_SEQUENCE = 1,
    LNE_SET_ADDRESS = 2,
    CFA_ADVANCE_LOC4 = 0x04,
    CFA_UNDEFINED = 0x07,
    CFA_SAME_VALUE = 0x08,
    CFA_DEF_CFA = 0x0c,
    CFA_DEF_CFA_OFFSET = 0x0e,
    CFA_OFFSET = 0x80,
};

enum abbreviation {
    UNIT = 1,
    FUNCTION
};

#define ADD_BYTES(out, ...) \
    buf_add((out), (const uint8_t[]){__VA_ARGS__}, sizeof((const uint8_t[]){__VA_ARGS__}))

/* Reads a table of Go: pairs of a change of the value, and the length of code that has it. */
struct cursor {
    struct reader reader;
    int64_t value;
    uint64_t end; /* the offset in the function up to which `value` holds */
};

static struct cursor cursor_of(struct slice table)
{
    return (struct cursor){.reader = reader_of(table), .value = -1};
}

static bool cursor_next(struct cursor *cursor)
{
    uint32_t zigzag = (uint32_t)read_varint(&cursor->reader);
    if (zigzag == 0 && cursor->end > 0) {
        return false;
    }
    int64_t half = zigzag / 2;
    cursor->value += zigzag % 2 == 0 ? half : -half - 1;
    cursor->end += (uint64_t)(uint32_t)read_varint(&cursor->reader) * isa.unit_bytes;
    return !cursor->reader.failed;
}

/* Appends a signed LEB128, which is also the unsigned one of a value that is not negative. */
static void add_number(struct buf *out, int64_t value)
{
    for (; value < -64 || value > 63; value >>= 7) {
        buf_add_u8(out, (uint8_t)(value | 0x80));
    }
    buf_add_u8(out, (uint8_t)(value & 0x7f));
}

static void add_operation(struct buf *out, uint8_t code, int64_t operand)
{
    buf_add_u8(out, code);
    add_number(out, operand);
}

static size_t begin_length(struct buf *out)
{
    buf_add_u32(out, 0);
    return out->len;
}

static void end_length(struct buf *out, size_t start)
{
    store_u32(out->ptr + start - 4, (uint32_t)(out->len - start));
}

static const char *file_name(const struct go_record *function, int64_t file)
{
    struct slice offset = slice_from(function->file_offsets, 4 * (size_t)file);
    const char *name =
        offset.len >= 4 ? elf_text(function->file_names, load_u32(offset.ptr)) : NULL;
    return name != NULL && *name != '\0' ? name : "?";
}

/* It has one file for each pair in function->files. */
static void add_line_header(const struct go_record *function, struct buf *out)
{
    ADD_BYTES(out, VERSION, 0);
    size_t start = begin_length(out);
    ADD_BYTES(out, 1, 1, 0,
              1); /* instructions have any length; rows are statements; no line range */
    ADD_BYTES(out, LNS_SET_FILE + 1, 0, 1, 1, 1); /* the opcodes in use, and their operands */
    buf_add_u8(out, 0);                           /* no directories */
    for (struct cursor files = cursor_of(function->files); cursor_next(&files);) {
        buf_add_str(out, file_name(function, files.value));
        ADD_BYTES(out, '\0', 0, 0, 0); /* no directory, time or size */
    }
    buf_add_u8(out, 0);
    end_length(out, start);
}

static void add_lines(const struct go_record *function, struct buf *out)
{
    struct cursor files = cursor_of(function->files);
    struct cursor lines = cursor_of(function->lines);
    size_t start = begin_length(out);
    int64_t file = 0;
    int64_t line = 1;
    uint64_t at = 0;
    add_line_header(function, out);
    ADD_BYTES(out, 0, 9, LNE_SET_ADDRESS);
    buf_add_u64(out, function->address);
    while (at < lines.end || cursor_next(&lines)) {
        if (at == files.end) {
            if (!cursor_next(&files)) {
                break;
            }
            add_operation(out, LNS_SET_FILE, ++file);
        }
        uint64_t end = MIN(files.end, lines.end);
        add_operation(out, LNS_ADVANCE_LINE, lines.value - line);
        buf_add_u8(out, LNS_COPY);
        add_operation(out, LNS_ADVANCE_PC, (int64_t)(end - at));
        line = lines.value;
        at = end;
    }
    ADD_BYTES(out, 0, 1, LNE_END_SEQUENCE);
    end_length(out, start);
}

/* Describes a frame of this size. The return address lies at its bottom or in the link register,
 * or, where a call pushes it, just above the frame. */
static void add_frame_rules(int64_t bytes, bool has_caller, struct buf *out)
{
    add_operation(out, CFA_DEF_CFA_OFFSET, isa.has_link_register ? bytes : bytes + 8);
    if (!has_caller) {
        add_operation(out, CFA_UNDEFINED, isa.dwarf_return_address);
    } else if (isa.has_link_register && bytes == 0) {
        add_operation(out, CFA_SAME_VALUE, isa.dwarf_return_address);
    } else {
        add_operation(out, CFA_OFFSET | isa.dwarf_return_address,
                      isa.has_link_register ? bytes / 8 : 1);
    }
}

static void add_common_frame(struct buf *out)
{
    size_t start = begin_length(out);
    buf_add_u32(out, UINT32_MAX);
    ADD_BYTES(out, VERSION, '\0', 1); /* no augmentation; code is counted in bytes */
    add_number(out, -8);              /* and the stack in words */
    buf_add_u8(out, isa.dwarf_return_address);
    ADD_BYTES(out, CFA_DEF_CFA, isa.dwarf_stack_pointer, 0);
    add_frame_rules(0, true, out);
    end_length(out, start);
}

static void add_frames(const struct go_record *function, struct buf *out)
{
    size_t start = begin_length(out);
    uint64_t at = 0;
    buf_add_u32(out, 0); /* the offset of the common frame */
    buf_add_u64(out, function->address);
    buf_add_u64(out, function->end - function->address);
    bool is_bottom = strcmp(function->name, "runtime.goexit") == 0; /* of a goroutine's stack */
    for (struct cursor sizes = cursor_of(function->frame_sizes); cursor_next(&sizes);
         at = sizes.end) {
        add_frame_rules(sizes.value, !is_bottom, out);
        buf_add_u8(out, CFA_ADVANCE_LOC4);
        buf_add_u32(out, (uint32_t)(sizes.end - at));
    }
    end_length(out, start);
}

static void add_abbreviations(struct buf *out)
{
    static const uint8_t name_and_range[] = {ATTRIBUTE_NAME, FORM_STRING,       ATTRIBUTE_LOW_PC,
                                             FORM_ADDR,      ATTRIBUTE_HIGH_PC, FORM_ADDR};
    ADD_BYTES(out, UNIT, TAG_COMPILE_UNIT, true);
    buf_add(out, name_and_range, sizeof(name_and_range));
    ADD_BYTES(out, ATTRIBUTE_STMT_LIST, FORM_DATA4, 0, 0);
    ADD_BYTES(out, FUNCTION, TAG_SUBPROGRAM, false);
    buf_add(out, name_and_range, sizeof(name_and_range));
    ADD_BYTES(out, 0, 0, 0);
}

static void add_entry(enum abbreviation kind, const char *name, const struct go_record *function,
                      struct buf *out)
{
    buf_add_u8(out, (uint8_t)kind);
    buf_add(out, name, strlen(name) + 1);
    buf_add_u64(out, function->address);
    buf_add_u64(out, function->end);
}

static void add_function(void *data, const struct go_record *function)
{
    struct dwarf *out = data;
    struct cursor files = cursor_of(function->files);
    char name[GO_NAME_MAX];
    go_name_shorten(function->name, name);
    size_t start = begin_length(&out->info);
    ADD_BYTES(&out->info, VERSION, 0);
    buf_add_u32(&out->info, 0); /* the offset of the abbreviations */
    buf_add_u8(&out->info, sizeof(function->address));
    add_entry(UNIT, cursor_next(&files) ? file_name(function, files.value) : "?", function,
              &out->info);
    buf_add_u32(&out->info, (uint32_t)out->line.len);
    add_entry(FUNCTION, name, function, &out->info);
    buf_add_u8(&out->info, 0);
    end_length(&out->info, start);
    add_lines(function, &out->line);
    add_frames(function, &out->frame);
}

void go_dwarf_write(const struct symbols *symbols, struct mem *mem, struct dwarf *out)
{
    *out = (struct dwarf){{.mem = mem}, {.mem = mem}, {.mem = mem}, {.mem = mem}};
    add_abbreviations(&out->abbrev);
    add_common_frame(&out->frame);
    go_table_visit(symbols, add_function, out);
}
