// Preloaded into all programs of a Postgres container, this adds the seconds in a file on its volume to the wall clock.
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

static long offset(void) {
	char text[24] = "";
	int saved = errno, file = open("/var/lib/postgresql/clock-offset", O_RDONLY | O_CLOEXEC);
	if (file >= 0) {
		read(file, text, sizeof text - 1);
		close(file);
	}
	errno = saved;
	return atol(text);
}

int clock_gettime(clockid_t clock, struct timespec *now) {
	int result = syscall(SYS_clock_gettime, clock, now);
	if (result == 0 && clock == CLOCK_REALTIME) now->tv_sec += offset();
	return result;
}

int gettimeofday(struct timeval *now, void *zone) {
	int result = syscall(SYS_gettimeofday, now, zone);
	now->tv_sec += offset();
	return result;
}

time_t time(time_t *to) {
	time_t now = syscall(SYS_time, NULL) + offset();
	if (to) *to = now;
	return now;
}
