package io.granary.slots.commands;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.keyspace.NotedKeys;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.SnapshotVisitor;
import io.granary.slots.keyspace.SnapshotWalk;
import io.granary.slots.transcript.InProcess;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * Commands that touch a small part of a large value, or remove it, hold the lock of its slot for less than a millisecond. What
 * counts is the processor time of the fastest of some tries: other work on the machine does not matter, and any work on all fields
 * would take some milliseconds each time.
 */
@Tag("system")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class LockHoldTest {

    private static final int FIELDS = 300_000;
    private static final int FIELDS_AT_ONCE = 1000;
    private static final int TRIES = 5;

    private final InProcess node = new InProcess(false, 1_000);
    private final ThreadMXBean threads = ManagementFactory.getThreadMXBean();

    @BeforeAll
    void fill() {
        StringBuilder request = new StringBuilder();
        for (int i = 0; i < FIELDS; i++) {
            request.append(' ').append("field:").append(i).append(" value");
            if (i % FIELDS_AT_ONCE == FIELDS_AT_ONCE - 1) {
                node.ask("HSET large" + request);
                request.setLength(0);
            }
        }
        assertThat(node.ask("HLEN large").text()).isEqualTo(Integer.toString(FIELDS));
    }

    @AfterAll
    void close() {
        node.close();
    }

    private void assertShort(String command, Runnable before, Runnable after) {
        long shortest = Long.MAX_VALUE;
        for (int i = 0; i < TRIES; i++) {
            before.run();
            long began = threads.getCurrentThreadCpuTime();
            node.ask(command);
            shortest = Math.min(shortest, threads.getCurrentThreadCpuTime() - began);
            after.run();
        }
        assertThat(shortest).as("nanoseconds of %s", command).isLessThan(TimeUnit.MILLISECONDS.toNanos(1));
    }

    private void free() {
        while (node.keyspace().reclaim()) {
            // in steps, without the lock
        }
    }

    @Test
    void theFirstWriteAfterACutCopiesNoMoreThanItChanges() {
        SnapshotWalk[] walk = new SnapshotWalk[1];
        assertShort("HSET large field:7 other", () -> {
            walk[0] = node.keyspace().snapshot(null, new SnapshotVisitor() {
                @Override
                public void visit(int database, SlotStore store, NotedKeys notes, long record) {
                    // this snapshot has no reader
                }
            });
            walk[0].begin(() -> { });
        }, () -> walk[0].abort());
    }

    @Test
    void aValueThatIsRemovedIsFreedLater() {
        assertShort("DEL copy", () -> node.ask("COPY large copy"), this::free);
        assertShort("SET copy text", () -> node.ask("COPY large copy REPLACE"), this::free);
        assertShort("EXISTS copy", () -> {
            node.ask("COPY large copy REPLACE");
            node.ask("PEXPIRE copy 10");
            node.advance(20);
        }, this::free);
    }

    @Test
    void aValueThatGetsAnotherNameIsNotCopied() {
        assertShort("RENAME large renamed", () -> { }, () -> node.ask("RENAME renamed large"));
    }
}
