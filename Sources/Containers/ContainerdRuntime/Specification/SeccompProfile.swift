/// The default seccomp filter of Docker Engine 29. Every system call that is not listed fails with EPERM.
enum SeccompProfile {
    static let allowed = """
        accept accept4 access adjtimex alarm bind brk cachestat capget capset chdir chmod chown chown32
        clock_adjtime clock_adjtime64 clock_getres clock_getres_time64 clock_gettime clock_gettime64
        clock_nanosleep clock_nanosleep_time64 close close_range connect copy_file_range creat dup dup2 dup3
        epoll_create epoll_create1 epoll_ctl epoll_ctl_old epoll_pwait epoll_pwait2 epoll_wait epoll_wait_old
        eventfd eventfd2 execve execveat exit exit_group faccessat faccessat2 fadvise64 fadvise64_64 fallocate
        fanotify_mark fchdir fchmod fchmodat fchmodat2 fchown fchown32 fchownat fcntl fcntl64 fdatasync
        fgetxattr flistxattr flock fork fremovexattr fsetxattr fstat fstat64 fstatat64 fstatfs fstatfs64 fsync
        ftruncate ftruncate64 futex futex_requeue futex_time64 futex_wait futex_waitv futex_wake futimesat
        get_robust_list get_thread_area getcpu getcwd getdents getdents64 getegid getegid32 geteuid geteuid32
        getgid getgid32 getgroups getgroups32 getitimer getpeername getpgid getpgrp getpid getppid getpriority
        getrandom getresgid getresgid32 getresuid getresuid32 getrlimit getrusage getsid getsockname getsockopt
        gettid gettimeofday getuid getuid32 getxattr getxattrat inotify_add_watch inotify_init inotify_init1
        inotify_rm_watch io_cancel io_destroy io_getevents io_pgetevents io_pgetevents_time64 io_setup io_submit
        ioctl ioprio_get ioprio_set ipc kill landlock_add_rule landlock_create_ruleset landlock_restrict_self
        lchown lchown32 lgetxattr link linkat listen listmount listxattr listxattrat llistxattr _llseek
        lremovexattr lseek lsetxattr lstat lstat64 madvise map_shadow_stack membarrier memfd_create memfd_secret
        mincore mkdir mkdirat mknod mknodat mlock mlock2 mlockall mmap mmap2 mprotect mq_getsetattr mq_notify
        mq_open mq_timedreceive mq_timedreceive_time64 mq_timedsend mq_timedsend_time64 mq_unlink mremap mseal
        msgctl msgget msgrcv msgsnd msync munlock munlockall munmap name_to_handle_at nanosleep newfstatat
        _newselect open openat openat2 pause pidfd_open pidfd_send_signal pipe pipe2 pkey_alloc pkey_free
        pkey_mprotect poll ppoll ppoll_time64 prctl pread64 preadv preadv2 prlimit64 process_mrelease
        process_vm_readv process_vm_writev pselect6 pselect6_time64 ptrace pwrite64 pwritev pwritev2 read
        readahead readlink readlinkat readv recv recvfrom recvmmsg recvmmsg_time64 recvmsg remap_file_pages
        removexattr removexattrat rename renameat renameat2 restart_syscall rmdir rseq rt_sigaction
        rt_sigpending rt_sigprocmask rt_sigqueueinfo rt_sigreturn rt_sigsuspend rt_sigtimedwait
        rt_sigtimedwait_time64 rt_tgsigqueueinfo sched_get_priority_max sched_get_priority_min sched_getaffinity
        sched_getattr sched_getparam sched_getscheduler sched_rr_get_interval sched_rr_get_interval_time64
        sched_setaffinity sched_setattr sched_setparam sched_setscheduler sched_yield seccomp select semctl
        semget semop semtimedop semtimedop_time64 send sendfile sendfile64 sendmmsg sendmsg sendto
        set_robust_list set_thread_area set_tid_address setfsgid setfsgid32 setfsuid setfsuid32 setgid setgid32
        setgroups setgroups32 setitimer setpgid setpriority setregid setregid32 setresgid setresgid32 setresuid
        setresuid32 setreuid setreuid32 setrlimit setsid setsockopt setuid setuid32 setxattr setxattrat shmat
        shmctl shmdt shmget shutdown sigaltstack signalfd signalfd4 sigprocmask sigreturn socketcall socketpair
        splice stat stat64 statfs statfs64 statmount statx symlink symlinkat sync sync_file_range syncfs sysinfo
        tee tgkill time timer_create timer_delete timer_getoverrun timer_gettime timer_gettime64 timer_settime
        timer_settime64 timerfd_create timerfd_gettime timerfd_gettime64 timerfd_settime timerfd_settime64 times
        tkill truncate truncate64 ugetrlimit umask uname unlink unlinkat uretprobe utime utimensat
        utimensat_time64 utimes vfork vmsplice wait4 waitid waitpid write writev
        """.split(whereSeparator: { $0 == " " || $0 == "\n" }).map(String.init)

    /// `personality` with these values only: Linux, and 32-bit and old-layout variants of it.
    static let personalities: [UInt64] = [0, 8, 131_072, 131_080, 4_294_967_295]
    /// `clone` without any flag that makes a namespace.
    static let cloneNamespaceMask: UInt64 = 2_114_060_288

    /// `socket` with every address family up to AF_MCTP (45), except AF_ALG (38) and AF_VSOCK (40).
    ///
    /// There is no "greater than" rule: the filter compares 64 bits, and the kernel ignores the upper 32.
    static let socketFamilies: [OCISpecification.Argument] =
        [.init(index: 0, value: 38, op: "SCMP_CMP_LT")]
        + [39, 41, 42, 43, 44, 45].map { .init(index: 0, value: $0, op: "SCMP_CMP_EQ") }

    /// What a capability opens beyond ``allowed``.
    static let byCapability: [String: [String]] = [
        "CAP_DAC_READ_SEARCH": ["open_by_handle_at"],
        "CAP_SYS_ADMIN": [
            "bpf", "clone", "clone3", "fanotify_init", "fsconfig", "fsmount", "fsopen", "fspick", "lookup_dcookie",
            "mount", "mount_setattr", "move_mount", "open_tree", "perf_event_open",
            "quotactl", "quotactl_fd", "setdomainname", "sethostname", "setns", "syslog", "umount", "umount2",
            "unshare", "lsm_get_self_attr", "lsm_list_modules", "lsm_set_self_attr",
        ],
        "CAP_SYS_BOOT": ["reboot"], "CAP_SYS_CHROOT": ["chroot"],
        "CAP_SYS_MODULE": ["delete_module", "init_module", "finit_module"], "CAP_SYS_PACCT": ["acct"],
        "CAP_SYS_PTRACE": ["kcmp", "pidfd_getfd", "process_madvise"],
        "CAP_SYS_RAWIO": ["iopl", "ioperm"],
        "CAP_SYS_TIME": ["settimeofday", "stime", "clock_settime", "clock_settime64"],
        "CAP_SYS_TTY_CONFIG": ["vhangup"],
        "CAP_SYS_NICE": ["get_mempolicy", "mbind", "set_mempolicy", "set_mempolicy_home_node"],
        "CAP_SYSLOG": ["syslog"], "CAP_BPF": ["bpf"], "CAP_PERFMON": ["perf_event_open"],
    ]

    /// The filter of a container with these capabilities.
    static func standard(
        for capabilities: [String], on machine: SeccompArchitecture = .host
    ) -> OCISpecification.Seccomp {
        let opened = Set(capabilities.flatMap { byCapability[$0] ?? [] })
        var calls: [OCISpecification.SystemCalls] = [
            .init(names: allowed + machine.systemCalls + opened.sorted(), action: "SCMP_ACT_ALLOW")
        ]
        calls += socketFamilies.map { .init(names: ["socket"], action: "SCMP_ACT_ALLOW", args: [$0]) }
        for value in personalities {
            calls.append(
                .init(
                    names: ["personality"], action: "SCMP_ACT_ALLOW",
                    args: [.init(index: 0, value: value, op: "SCMP_CMP_EQ")]))
        }
        let mayMakeNamespaces = capabilities.contains("CAP_SYS_ADMIN")
        if !mayMakeNamespaces {
            calls += restrictedClone
        }
        return OCISpecification.Seccomp(
            defaultAction: "SCMP_ACT_ERRNO",
            architectures: [machine.native] + machine.compatible, syscalls: calls)
    }

    private static var restrictedClone: [OCISpecification.SystemCalls] {
        [
            .init(
                names: ["clone"], action: "SCMP_ACT_ALLOW",
                args: [.init(index: 0, value: cloneNamespaceMask, valueTwo: 0, op: "SCMP_CMP_MASKED_EQ")]),
            // ENOSYS makes libraries fall back from clone3, whose flags a filter cannot read, to clone.
            .init(names: ["clone3"], action: "SCMP_ACT_ERRNO", errnoRet: 38),
        ]
    }
}
