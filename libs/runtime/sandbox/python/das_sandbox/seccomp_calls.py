"""Numbers of system calls: (x86_64, aarch64). None if an architecture does not have the call. Source: Linux 6.1,
`asm/unistd_64.h` and `asm-generic/unistd.h`. The numbers never change."""

# The highest call that was reviewed for this filter: set_mempolicy_home_node. Numbers from 424 upwards are the same on
# all architectures, so one number is sufficient here.
HIGHEST = 450

# Scripts do not need these calls. They could be used to leave the sandbox or to attack the kernel.
DENIED = {
    # Access to other processes.
    'ptrace': (101, 117),
    'process_vm_readv': (310, 270),
    'process_vm_writev': (311, 271),
    'process_madvise': (440, 440),
    'pidfd_getfd': (438, 438),
    'kcmp': (312, 272),
    'process_mrelease': (448, 448),
    # Calls that change which files a process sees: mounts and root folders.
    'mount': (165, 40),
    'umount2': (166, 39),
    'pivot_root': (155, 41),
    'chroot': (161, 51),
    'move_mount': (429, 429),
    'open_tree': (428, 428),
    'fsopen': (430, 430),
    'fsconfig': (431, 431),
    'fsmount': (432, 432),
    'fspick': (433, 433),
    'mount_setattr': (442, 442),
    'name_to_handle_at': (303, 264),
    'open_by_handle_at': (304, 265),
    'fanotify_init': (300, 262),
    'fanotify_mark': (301, 263),
    # New namespaces. The filter checks the flags of clone separately.
    'unshare': (272, 97),
    'setns': (308, 268),
    # Large parts of the kernel that are rarely audited.
    'bpf': (321, 280),
    'perf_event_open': (298, 241),
    'userfaultfd': (323, 282),
    'io_uring_setup': (425, 425),
    'io_uring_enter': (426, 426),
    'io_uring_register': (427, 427),
    'keyctl': (250, 219),
    'add_key': (248, 217),
    'request_key': (249, 218),
    'lookup_dcookie': (212, 18),
    # Administration of the machine.
    'kexec_load': (246, 104),
    'kexec_file_load': (320, 294),
    'init_module': (175, 105),
    'finit_module': (313, 273),
    'delete_module': (176, 106),
    'reboot': (169, 142),
    'swapon': (167, 224),
    'swapoff': (168, 225),
    'quotactl': (179, 60),
    'quotactl_fd': (443, 443),
    'acct': (163, 89),
    'syslog': (103, 116),
    'settimeofday': (164, 170),
    'clock_settime': (227, 112),
    'adjtimex': (159, 171),
    'clock_adjtime': (305, 266),
    'sethostname': (170, 161),
    'setdomainname': (171, 162),
    'personality': (135, 92),
    'vhangup': (153, 58),
    'nfsservctl': (180, 42),
    'iopl': (172, None),
    'ioperm': (173, None),
    'modify_ldt': (154, None),
    'uselib': (134, None),
}

# Calls that the filter allows or denies depending on their arguments.
JUDGED = {
    'clone': (56, 220),
    'clone3': (435, 435),
    'socket': (41, 198),
    'socketpair': (53, 199),
}

IOCTL, SECCOMP, OPENAT2 = (16, 29), (317, 277), 437

# Calls that set the mode of a file, by the position of this argument.
WITH_MODE = {
    1: {'chmod': (90, None), 'fchmod': (91, 52), 'creat': (85, None), 'mknod': (133, None)},
    2: {'fchmodat': (268, 53), 'mknodat': (259, 33)},
}
# Calls that open a file, by the position of their flags. The next argument is the mode.
WITH_FLAGS = {1: {'open': (2, None)}, 2: {'openat': (257, 56)}}

# Calls for IPC objects that outlive their creator. Without an IPC namespace, any process of the machine can reach such
# an object by number or name.
SHARED_OBJECTS = {
    'shmget': (29, 194),
    'shmat': (30, 196),
    'shmctl': (31, 195),
    'semget': (64, 190),
    'semop': (65, 193),
    'semtimedop': (220, 192),
    'semctl': (66, 191),
    'msgget': (68, 186),
    'msgsnd': (69, 189),
    'msgrcv': (70, 188),
    'msgctl': (71, 187),
    'mq_open': (240, 180),
    'mq_unlink': (241, 181),
}

# Calls that take a process ID and can change any process of the same user. The filter allows them only if they affect
# the caller itself. Each key contains the values that the first arguments must then have, for example process ID 0.
# A worker with a PID namespace does not need this rule, because it reaches only its own processes.
CALLER_ONLY = {
    (0,): {
        'prlimit64': (302, 261),
        'sched_setparam': (142, 118),
        'sched_setscheduler': (144, 119),
        'sched_setaffinity': (203, 122),
        'sched_setattr': (314, 274),
        'migrate_pages': (256, 238),
        'move_pages': (279, 239),
    },
    # PRIO_PROCESS is 0 and IOPRIO_WHO_PROCESS is 1. Other values would select process groups, or all processes of a
    # user.
    (0, 0): {'setpriority': (141, 140)},
    (1, 0): {'ioprio_set': (251, 30)},
}
