/* A library for LD_PRELOAD. It blocks a process's fsyncs while the file that HUNG_DISK names exists. */
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

static int sync_after_hang(long call, int file) {
    const char *marker = getenv("HUNG_DISK");
    while (marker && access(marker, F_OK) == 0) {
        usleep(10000);
    }
    return syscall(call, file);
}

int fsync(int file) {
    return sync_after_hang(SYS_fsync, file);
}

int fdatasync(int file) {
    return sync_after_hang(SYS_fdatasync, file);
}
