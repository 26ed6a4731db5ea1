/* The lengths of instructions of x86-64, after the opcode maps in Intel's manual (volume 2, A.3).
 */
#include <string.h>

#include "instructions.h"

/* What follows each opcode, 16 in a row:
 *
 *   .  nothing     1 to 4, 8  so many bytes     z  an operand of 2 or 4 bytes   v  of 2, 4 or 8
 *   m  ModRM       b  ModRM and a byte          Z  ModRM and z                  t  as for `test`
 *   p  it is a prefix                           x  it leads to another map */
static const char one_byte[16][17] = {
    "mmmm1z..mmmm1z.x", "mmmm1z..mmmm1z..", "mmmm1zp.mmmm1zp.", "mmmm1zp.mmmm1zp.",
    "pppppppppppppppp", "................", "..xmppppzZ1b....", "1111111111111111",
    "bZbbmmmmmmmmmmmm", "................", "8888....1z......", "11111111vvvvvvvv",
    "bb2.xxbZ3.2..1..", "mmmm....mmmmmmmm", "1111111144.1....", "p.pp..tt......mm"};
static const char two_bytes[16][17] = {
    "mmmm.........m.b", "mmmmmmmmmmmmmmmm", "mmmm....mmmmmmmm", "................",
    "mmmmmmmmmmmmmmmm", "mmmmmmmmmmmmmmmm", "mmmmmmmmmmmmmmmm", "bbbbmmm.mmmmmmmm",
    "4444444444444444", "mmmmmmmmmmmmmmmm", "...mbm.....mbmmm", "mmmmmmmmmmbmmmmm",
    "mmbmbbbm........", "mmmmmmmmmmmmmmmm", "mmmmmmmmmmmmmmmm", "mmmmmmmmmmmmmmmm"};

/* Reads the opcode after 0x0f, or after a prefix of AVX, and returns its form. */
static char read_escaped(struct reader *reader, uint8_t escape)
{
    uint8_t byte = read_u8(reader);
    int map = escape == 0xc5   ? 1
              : escape != 0x0f ? byte & 7
              : byte == 0x38   ? 2
              : byte == 0x3a   ? 3
                               : 1;
    (void)read_bytes(reader, escape == 0x62 ? 2 : escape == 0xc4);
    if (escape != 0x0f || map != 1) {
        byte = read_u8(reader);
    }
    return (char)(map == 1 ? two_bytes[byte >> 4][byte & 15] : map == 3 ? 'b' : 'm');
}

/* Reads ModRM with its address, and returns its middle field. */
static int read_operand(struct reader *reader)
{
    uint8_t byte = read_u8(reader);
    int mode = byte >> 6;
    int base = mode != 3 && (byte & 7) == 4 ? read_u8(reader) & 7 : byte & 7;
    (void)read_bytes(reader, mode == 2 || (mode == 0 && base == 5) ? 4 : mode == 1);
    return byte >> 3 & 7;
}

size_t instruction_length(struct slice code)
{
    struct reader reader = reader_of(code);
    size_t width = 4;
    uint8_t opcode;
    char form;
    do {
        opcode = read_u8(&reader);
        form = one_byte[opcode >> 4][opcode & 15];
        width = opcode == 0x66 ? 2 : (opcode & 0xf8) == 0x48 ? 8 : width;
    } while (form == 'p');
    if (form == 'x') {
        form = read_escaped(&reader, opcode);
    }
    if (strchr("mbZt", form) != NULL && read_operand(&reader) < 2 && form == 't') {
        form = opcode == 0xf6 ? 'b' : 'Z';
    }
    switch (form) {
    case 'b': width = 1; break;
    case 'z':
    case 'Z': width = width == 2 ? 2 : 4; break;
    case 'v': break;
    default: width = form >= '1' && form <= '8' ? (size_t)(form - '0') : 0; break;
    }
    (void)read_bytes(&reader, width);
    return reader.failed ? 0 : code.len - reader.len;
}
