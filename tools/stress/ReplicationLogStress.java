package io.granary.stress;

import static org.openjdk.jcstress.annotations.Expect.ACCEPTABLE;

import io.granary.node.replication.LogReader;
import io.granary.node.replication.ReplicationIds;
import io.granary.node.replication.ReplicationLog;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicBoolean;
import org.openjdk.jcstress.annotations.Actor;
import org.openjdk.jcstress.annotations.Arbiter;
import org.openjdk.jcstress.annotations.JCStressTest;
import org.openjdk.jcstress.annotations.Outcome;
import org.openjdk.jcstress.annotations.State;
import org.openjdk.jcstress.infra.results.LLL_Result;
import org.openjdk.jcstress.infra.results.L_Result;
import org.openjdk.jcstress.infra.results.ZZ_Result;

/** The replication log, whose readers take no lock. Each outcome that is not listed fails. */
public final class ReplicationLogStress {

    private static final String ID = "1".repeat(40);
    private static final int BLOCK_BYTES = 16 * 1024;
    private static final byte[] FILLER = new byte[BLOCK_BYTES - 1];

    /** A log whose block has room for one more byte, so that the next unit needs a new block. */
    private static ReplicationLog nearlyFullLog() {
        ReplicationLog log = new ReplicationLog(() -> PooledByteBufAllocator.DEFAULT, () -> BLOCK_BYTES, ReplicationIds.of(ID), false);
        log.activate(ID);
        log.append(FILLER);
        return log;
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    /** Reads what is there, and closes the reader. It erases the bytes, so that a block from the pool never has the expected ones. */
    private static String rest(LogReader reader) {
        StringBuilder text = new StringBuilder();
        try (reader) {
            for (ByteBuf part = reader.next(BLOCK_BYTES); part != null; part = reader.next(BLOCK_BYTES)) {
                text.append(part.toString(StandardCharsets.US_ASCII));
                part.setZero(0, part.readableBytes()).release();
            }
        }
        return text.isEmpty() ? "nothing" : text.toString();
    }

    @JCStressTest
    @State
    @Outcome(id = {"2, 4, abcd", "4, 2, cdab"}, expect = ACCEPTABLE, desc = "Units stay whole, and each writer gets the end of its own")
    public static class TwoWriters {
        private final ReplicationLog log = nearlyFullLog();

        @Actor
        public void first(LLL_Result result) {
            result.r1 = log.append(bytes("ab")) - FILLER.length;
        }

        @Actor
        public void second(LLL_Result result) {
            result.r2 = log.append(bytes("cd")) - FILLER.length;
        }

        @Arbiter
        public void read(LLL_Result result) {
            result.r3 = rest(log.reader(FILLER.length));
            log.close();
        }
    }

    @JCStressTest
    @State
    @Outcome(id = {"nothing", "ab"}, expect = ACCEPTABLE, desc = "A reader that sees an offset sees its bytes and its block")
    public static class Publication {
        private final ReplicationLog log = nearlyFullLog();
        private final LogReader reader = log.reader(log.offset());

        @Actor
        public void write() {
            log.append(bytes("ab"));
        }

        @Actor
        public void read(L_Result result) {
            result.r1 = rest(reader);
        }

        @Arbiter
        public void close() {
            log.close();
        }
    }

    @JCStressTest
    @State
    @Outcome(id = "nothing", expect = ACCEPTABLE, desc = "A reader of the old history does not follow the offsets of the new one")
    public static class NewHistory {
        private final ReplicationLog log = nearlyFullLog();
        private final LogReader reader = log.reader(log.offset());

        @Actor
        public void follow() {
            log.follow(ReplicationIds.of("2".repeat(40)), FILLER.length);
            log.appendRaw(MemorySegment.ofArray(bytes("ab")), 0, 2, 0);
        }

        @Actor
        public void read(L_Result result) {
            result.r1 = rest(reader);
        }

        @Arbiter
        public void close() {
            log.close();
        }
    }

    @JCStressTest
    @State
    @Outcome(id = {"true, true", "true, false", "false, true"}, expect = ACCEPTABLE, desc = "An idle reader is woken, or sees the bytes")
    public static class WakeUp {
        private final ReplicationLog log = nearlyFullLog();
        private final AtomicBoolean idle = new AtomicBoolean();

        @Actor
        public void write(ZZ_Result result) {
            log.append(bytes("a"));
            log.wake();
            result.r1 = idle.get();
        }

        @Actor
        public void sleep(ZZ_Result result) {
            idle.set(true);
            result.r2 = log.offset() > FILLER.length;
        }

        @Arbiter
        public void close() {
            log.close();
        }
    }
}
