package io.granary.node.config;

import static io.granary.node.config.Directive.choice;
import static io.granary.node.config.Directive.flag;
import static io.granary.node.config.Directive.of;

import java.util.List;

/** The directives about threads and transports. */
final class ThreadDirectives {
    static final List<Directive> TABLE = List.of(
            of("io-threads", new CoreCount(), "auto",
                    "The number of event loops, which handle both I/O and command execution. `auto` is the number of cores minus one, "
                            + "capped at 16, at one per 64 MB of memory, and at one per 16 MB of Java heap. With cluster mode disabled, "
                            + "the default is 1, because several event loops can reorder commands from different "
                            + "connections.").fixed().effective(),
            choice("io-transport", "auto",
                    "The kernel interface for socket I/O (Granary).", "auto", "epoll", "nio")
                    .fixed().effective(),
            flag("rehearsal", true,
                    "Enables JIT warm-up for up to 30 seconds after startup. `no` also stops a running warm-up. The "
                            + "environment variable `GRANARY_REHEARSAL` overrides the default (Granary).").effective());

    private ThreadDirectives() { }
}
