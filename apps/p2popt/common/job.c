#include "common/job.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

p2p_status
job_start(tool_job *self, char *const argv[])
{
    const pid_t parent = getpid();

    self->out = tmpfile();
    self->err = tmpfile();
    self->pid = self->out != NULL && self->err != NULL ? fork() : -1;
    if (self->pid == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        if (getppid() == parent && dup2(fileno(self->out), STDOUT_FILENO) >= 0 &&
            dup2(fileno(self->err), STDERR_FILENO) >= 0)
            execv("/proc/self/exe", argv);
        _exit(127);
    }
    if (self->pid > 0)
        return P2P_OK;
    p2p_fail(P2P_EIO, "no process for a run: %s", strerror(errno));
    self->pid = 0;
    job_end(self);
    return P2P_EIO;
}

size_t
job_wait(tool_job *jobs, size_t count)
{
    struct rusage used;
    const pid_t pid = wait4(-1, NULL, 0, &used);
    size_t i = 0;

    while (i < count && (pid <= 0 || jobs[i].pid != pid))
        i++;
    if (i < count) {
        jobs[i].pid = 0;
        jobs[i].cpu_seconds = (double)(used.ru_utime.tv_sec + used.ru_stime.tv_sec) +
                              1e-6 * (double)(used.ru_utime.tv_usec + used.ru_stime.tv_usec);
    }
    return i;
}

void
job_end(tool_job *self)
{
    if (self->pid > 0 && kill(self->pid, SIGKILL) == 0)
        waitpid(self->pid, NULL, 0);
    if (self->out != NULL)
        fclose(self->out);
    if (self->err != NULL)
        fclose(self->err);
    *self = (tool_job){ 0 };
}
