/* Pseudoterminals. Linux passes their bytes on in the background, so each case waits for them. */
#include <dirent.h>
#include <pty.h>
#include <sys/ioctl.h>
#include <sys/sysmacros.h>
#include <termios.h>

#include "cases.h"

static int master;
static int slave;
static struct termios modes;

static void open_terminal(void)
{
    DO(openpty(&master, &slave, NULL, NULL, NULL));
    DO(tcgetattr(slave, &modes));
}

static void put(int fd, const char *text)
{
    DO(write(fd, text, strlen(text)));
}

static void show_bytes(const char *name, long len)
{
    printf("%s: %ld ", name, len);
    for (long i = 0; i < len; i++) {
        printf(bytes[i] >= ' ' && bytes[i] < 0x7f ? "%c" : "<%d>", (uint8_t)bytes[i]);
    }
    printf("\n");
}

/* Types the text, and prints what one read of the slave returns. */
static void type(const char *text)
{
    put(master, text);
    show_bytes("read", DO(read(slave, bytes, 99)));
}

/* Prints what the master has got so far. The last echo may follow the input that it belongs to, so
 * this first lets a poll wait for the kernel's background work. */
static void show_screen(void)
{
    long len = 0;
    (void)events_of(slave, 0);
    put(slave, "$");
    while (len == 0 || bytes[len - 1] != '$') {
        len += DO(read(master, bytes + len, 999));
    }
    show_bytes("screen", len);
}

static void set_local_flags(tcflag_t added, tcflag_t removed)
{
    modes.c_lflag = (modes.c_lflag | added) & ~removed;
    DO(tcsetattr(slave, TCSANOW, &modes));
}

static void take_control(void)
{
    DO(setsid());
    DO(ioctl(slave, TIOCSCTTY, 0));
}

CASE(terminal_is_unlocked_and_opened_by_name)
{
    struct stat status;
    master = MUST(posix_openpt(O_RDWR | O_NOCTTY));
    char *name = strdup(ptsname(master));
    SHOW(open(name, O_RDWR | O_NOCTTY));
    DO(grantpt(master) | unlockpt(master));
    slave = MUST(open(name, O_RDWR | O_NOCTTY));
    SHOW(strcmp(ttyname(slave), name) == 0);
    SHOW(isatty(master) && isatty(slave));
    DO(stat(name, &status));
    SHOW(S_ISCHR(status.st_mode) ? major(status.st_rdev) : 0);
    SHOW(lseek(slave, 0, SEEK_SET));
    DO(tcgetattr(slave, &modes));
    printf("%x %x %x %x\n", modes.c_iflag, modes.c_oflag, modes.c_cflag, modes.c_lflag);
    memcpy(bytes, modes.c_cc, VEOL2 + 1);
    show_bytes("special characters", VEOL2 + 1);
    free(name);
}

CASE(terminal_edits_and_echoes_lines)
{
    open_terminal();
    type("one\rtwo\n");
    type("");
    type("abc\177\177d\001\177\n");
    type("gone\025two words \027x\t\177\n");
    type("a\026\003b\022\n");
    type("no newline\004");
    type("\004");
    show_screen();
    set_local_flags(ECHONL, ECHO);
    type("secret\n");
    show_screen();
}

CASE(terminal_cuts_a_long_line)
{
    open_terminal();
    set_local_flags(0, ECHO);
    DO(write(master, memset(bytes, 'x', 5000), 5000));
    put(master, "\n");
    SHOW(read(slave, bytes, sizeof(bytes)));
    SHOW(bytes[4095]);
}

CASE(terminal_translates_output_unless_it_is_raw)
{
    open_terminal();
    put(slave, "a\tb\nc\r");
    show_screen();
    modes.c_oflag |= TAB3 | OCRNL;
    set_local_flags(0, 0);
    put(slave, "a\tb\r");
    show_screen();
    cfmakeraw(&modes);
    modes.c_cc[VMIN] = 4;
    set_local_flags(0, 0);
    type("\r\003\004\177");
    put(slave, "\n");
    show_screen();
}

CASE(terminal_read_waits_as_vmin_and_vtime_say)
{
    int count;
    open_terminal();
    put(master, "ab");
    SHOW(events_of(slave, 0));
    DO(ioctl(slave, FIONREAD, &count));
    SHOW(count);
    modes.c_cc[VMIN] = 3;
    modes.c_cc[VTIME] = 1;
    set_local_flags(0, ICANON);
    type("");
    modes.c_cc[VMIN] = 0;
    set_local_flags(0, 0);
    type("");
    put(master, "c");
    SHOW(events_of(slave, POLLIN));
    DO(tcflush(slave, TCIFLUSH) | fcntl(slave, F_SETFL, O_NONBLOCK));
    SHOW(read(slave, bytes, 1));
}

CASE(terminal_carries_more_than_its_buffers_hold)
{
    long total = 0;
    open_terminal();
    cfmakeraw(&modes);
    set_local_flags(0, 0);
    IN_CHILD(DO(write(master, bytes, sizeof(bytes))));
    while (total < (long)sizeof(bytes)) {
        total += DO(read(slave, bytes, 1000));
    }
    IN_CHILD(DO(write(slave, bytes, sizeof(bytes))));
    close(slave);
    for (long len; (len = read(master, bytes, sizeof(bytes))) > 0;) {
        total += len;
    }
    SHOW(total);
    SHOW(read(master, bytes, 1));
    SHOW(events_of(master, 0));
}

CASE(terminal_output_stops_and_starts)
{
    open_terminal();
    DO(fcntl(slave, F_SETFL, O_NONBLOCK));
    put(master, "\023");
    SHOW(events_of(slave, 0));
    SHOW(write(slave, "x", 1));
    put(master, "\021");
    SHOW(events_of(slave, POLLOUT));
}

static void show_packet(void)
{
    SHOW(events_of(master, POLLIN));
    show_bytes("packet", DO(read(master, bytes, 99)));
}

CASE(terminal_in_packet_mode_reports_flushes_and_flow_control)
{
    open_terminal();
    set_local_flags(0, ECHO);
    DO(ioctl(master, TIOCPKT, &(int){1}));
    put(slave, "data");
    show_packet();
    DO(tcflush(slave, TCIFLUSH));
    show_packet();
    DO(tcflush(slave, TCOFLUSH));
    show_packet();
    put(master, "\023");
    show_packet();
    put(master, "\021");
    show_packet();
    modes.c_iflag &= ~(tcflag_t)IXON;
    DO(tcsetattr(slave, TCSAFLUSH, &modes));
    show_packet();
    DO(tcflush(slave, TCIFLUSH) | ioctl(master, TIOCPKT, &(int){0}));
    put(slave, "plain");
    show_packet();
}

CASE(terminal_is_listed_in_its_directory)
{
    struct stat status;
    open_terminal();
    const char *name = strrchr(ptsname(master), '/') + 1;
    DIR *dir = opendir("/dev/pts");
    DO(dir != NULL ? 0 : -1);
    for (const struct dirent *entry; (entry = readdir(dir)) != NULL;) {
        if (strcmp(entry->d_name, name) == 0) {
            DO(fstatat(dirfd(dir), name, &status, 0));
            SHOW(entry->d_type == DT_CHR && entry->d_ino == status.st_ino);
            SHOW(major(status.st_rdev));
        }
    }
    DO(fchdir(dirfd(dir)) | closedir(dir));
    puts(getcwd(bytes, sizeof(bytes)));
    SHOW(isatty(MUST(open(name, O_RDWR | O_NOCTTY))));
    SHOW(access("none", F_OK));
}

static void show_control(void)
{
    DO(setsid());
    SHOW(open("/dev/tty", O_RDWR));
    SHOW(tcgetpgrp(slave));
    DO(open(ptsname(master), O_RDWR));
    SHOW(tcgetpgrp(slave) == getpid() && tcgetsid(master) == getpid());
    put(MUST(open("/dev/tty", O_WRONLY)), "hello");
    IN_CHILD(DO(setsid()); SHOW(ioctl(slave, TIOCSCTTY, 0)));
    DO(status_of(child, 0));
    IN_CHILD(DO(ioctl(slave, TIOCNOTTY)); SHOW(open("/dev/tty", O_RDWR)));
    DO(status_of(child, 0));
}

CASE(terminal_controls_a_session_until_its_leader_exits)
{
    open_terminal();
    IN_CHILD(show_control());
    SHOW(status_of(child, 0));
    show_screen();
    SHOW(tcgetpgrp(master));
}

CASE(terminal_signals_its_foreground_group)
{
    const sigset_t resized = block(SIGWINCH);
    struct winsize size = {.ws_row = 24, .ws_col = 80};
    (void)signal(SIGINT, SIG_DFL);
    open_terminal();
    IN_CHILD(take_control(); put(slave, "1"); DO(sigwaitinfo(&resized, NULL));
             DO(ioctl(slave, TIOCGWINSZ, &size)); SHOW(size.ws_col); put(slave, "2"); pause());
    DO(read(master, bytes, 1));
    size.ws_col = 100;
    DO(ioctl(master, TIOCSWINSZ, &size));
    DO(read(master, bytes, 1));
    put(master, "lost\003");
    SHOW(status_of(child, 0));
    type("kept\n");
}

static void run_in_background(void)
{
    take_control();
    (void)signal(SIGTTIN, SIG_DFL);
    (void)signal(SIGTTOU, SIG_DFL);
    (void)signal(SIGTSTP, SIG_DFL);
    IN_CHILD(DO(setpgid(0, 0)); set_local_flags(0, ECHO));
    SHOW(WSTOPSIG(status_of(child, WUNTRACED)));
    DO(kill(child, SIGKILL) | status_of(child, 0));
    IN_CHILD(DO(setpgid(0, 0)); (void)block(SIGTTIN); SHOW(read(slave, bytes, 1)));
    DO(status_of(child, 0));
    IN_CHILD(DO(setpgid(0, 0)); type("line\n"); put(master, "\032"); pause());
    SHOW(WSTOPSIG(status_of(child, WUNTRACED)));
    DO(tcsetpgrp(slave, child) | kill(child, SIGCONT));
    SHOW(WSTOPSIG(status_of(child, WUNTRACED)));
    DO(kill(child, SIGKILL));
}

CASE(terminal_stops_a_group_in_the_background)
{
    open_terminal();
    IN_CHILD(run_in_background());
    SHOW(status_of(child, 0));
}

CASE(terminal_hangs_up_when_its_master_closes)
{
    (void)signal(SIGHUP, SIG_DFL);
    open_terminal();
    IN_CHILD(close(master); take_control(); put(slave, "1"); pause());
    DO(read(master, bytes, 1));
    put(master, "unread\n");
    close(master);
    SHOW(status_of(child, 0));
    SHOW(read(slave, bytes, 9));
    SHOW(write(slave, "x", 1));
    SHOW(tcgetattr(slave, &modes));
    SHOW(events_of(slave, 0));
}

static void leave_child_behind(int ends[2])
{
    take_control();
    const sigset_t hangup = block(SIGHUP);
    IN_CHILD(SHOW(sigwaitinfo(&hangup, NULL)); put(ends[1], "x"));
}

CASE(terminal_sends_sighup_when_the_session_leader_exits)
{
    int ends[2];
    DO(pipe(ends));
    open_terminal();
    IN_CHILD(leave_child_behind(ends));
    DO(read(ends[0], bytes, 1));
}
