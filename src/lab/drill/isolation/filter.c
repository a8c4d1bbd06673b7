/* Builds the seccomp filter that pauses each system call that can change a path. */
#include "lab/drill/isolation/private.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <seccomp.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

static const struct call calls[] = {{"openat", OPENS, "dpf"}, {"open", OPENS, "pf"},
    {"openat2", OPENS, "dph"}, {"creat", OPENS, "p"}, {"truncate", TRUNCATES, "p"},
    {"access", PROBES, "pf"}, {"faccessat", PROBES, "dpf"}, {"faccessat2", PROBES, "dpf"},
    {"mkdir", MAKES_DIRECTORY, "p"}, {"mkdirat", MAKES_DIRECTORY, "dp"}, {"mknod", CREATES, "p"},
    {"mknodat", CREATES, "dp"}, {"symlink", CREATES, "-p"}, {"symlinkat", CREATES, "-dp"},
    {"bind", CREATES, "-ps"}, {"unlink", REMOVES, "p"}, {"unlinkat", REMOVES, "dp"},
    {"rmdir", REMOVES, "p"}, {"link", LINKS, "pP"}, {"linkat", LINKS, "dpDP"},
    {"rename", RENAMES, "pP"}, {"renameat", RENAMES, "dpDP"}, {"renameat2", RENAMES, "dpDPa"},
    {"chmod", SETS, "p"}, {"fchmod", SETS, "d"}, {"fchmodat", SETS, "dp"},
    {"fchmodat2", SETS, "dp-a"}, {"chown", SETS, "p"}, {"lchown", SETS_ON_LINK, "p"},
    {"fchown", SETS, "d"}, {"fchownat", SETS, "dp--a"}, {"utime", SETS, "p"}, {"utimes", SETS, "p"},
    {"futimesat", SETS, "dp"}, {"utimensat", SETS, "dp-a"}, {"setxattr", SETS, "p"},
    {"lsetxattr", SETS_ON_LINK, "p"}, {"fsetxattr", SETS, "d"}, {"removexattr", SETS, "p"},
    {"lremovexattr", SETS_ON_LINK, "p"}, {"fremovexattr", SETS, "d"}};

/* Each pause takes time, so a call with flags is paused only if one of them asks to write. */
static bool add_rules(scmp_filter_ctx rules, const struct call *call)
{
	const char *flags = strchr(call->arguments, 'f');
	const unsigned bits = call->effect == PROBES ? W_OK : O_WRONLY | O_RDWR | O_CREAT | O_TRUNC;

	if (!flags)
		return seccomp_rule_add(rules, SCMP_ACT_NOTIFY, call->number, 0) == 0;
	for (unsigned bit = 1; bit <= bits; bit *= 2) {
		const struct scmp_arg_cmp is_set = {
		    (unsigned)(flags - call->arguments), SCMP_CMP_MASKED_EQ, bit, bit};

		if ((bits & bit) &&
		    seccomp_rule_add_array(rules, SCMP_ACT_NOTIFY, call->number, 1, &is_set) != 0)
			return false;
	}
	return true;
}

/* libseccomp 2.5 can't set the flags that listener_enter() needs, so it only exports a program. */
void filter_build(struct pool *pool, struct filter *filter)
{
	const size_t size = BPF_MAXINSNS * sizeof(struct sock_filter);
	scmp_filter_ctx rules = seccomp_init(SCMP_ACT_ALLOW);
	const int file = memfd_create("filter", MFD_CLOEXEC);
	/* A kernel that has openat2(2) can also let a paused call continue. */
	bool is_built = syscall(SYS_openat2, -1, "", NULL, 0) < 0 && errno == EINVAL && rules &&
			seccomp_attr_set(rules, SCMP_FLTATR_ACT_BADARCH, SCMP_ACT_ALLOW) == 0;
	ssize_t len = 0;

	for (size_t i = 0; is_built && i < ARRAY_LENGTH(calls); i++) {
		struct call *call = POOL_ADD(pool, filter->calls, filter->n_calls);

		/* The number is negative if this architecture or libseccomp lacks the call. */
		*call = calls[i];
		call->number = seccomp_syscall_resolve_name(call->name);
		is_built = call->number < 0 || add_rules(rules, call);
	}
	filter->steps = pool_array(pool, size, 1);
	if (is_built && filter->steps && seccomp_export_bpf(rules, file) == 0)
		len = pread(file, filter->steps, size, 0);
	filter->n_steps = len > 0 ? (unsigned short)((size_t)len / sizeof(struct sock_filter)) : 0;
	seccomp_release(rules);
	if (file >= 0)
		(void)close(file);
}
