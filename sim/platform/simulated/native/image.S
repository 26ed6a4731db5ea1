/* The stub's program file, as part of the program that starts it. So an installed `quorate` needs no
 * second file, and cannot meet a stub of another build. */
    .section .rodata
    .globl stub_image, stub_image_end
stub_image:
#ifdef STUB_FILE
    .incbin STUB_FILE
#endif
stub_image_end:

    .section .note.GNU-stack, "", %progbits
