package io.granary.node.config;

import static io.granary.node.config.Directive.choice;
import static io.granary.node.config.Directive.flag;
import static io.granary.node.config.Directive.of;

import java.util.List;

/** The directives about threads and transports. */
final class ThreadDirectives {
    static final List<Directive> TABLE = List.of(
            of("io-threads", new CoreCount(), "auto",
                    "The number of event loops. Each event loop reads, runs and answers the requests of its clients. `auto` is one "
                            + "for each processor after the first, but at most 16, one for each 64 MB of memory, and one for each "
                            + "16 MB of Java heap. The default without cluster mode is 1, as in Redis: with more event loops, the "
                            + "commands of two connections may run in another order than they were sent.").fixed().effective(),
            choice("io-transport", "auto",
                    "The kernel interface for socket I/O (Granary).", "auto", "epoll", "io_uring", "nio")
                    .fixed().effective(),
            flag("rehearsal", true,
                    "Enables JIT warm-up for up to 30 seconds after startup. `no` also stops a running warm-up. The "
                            + "environment variable `GRANARY_REHEARSAL` overrides the default (Granary).").effective());

    private ThreadDirectives() { }
}
