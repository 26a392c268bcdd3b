package io.granary.slots.transcript;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.keyspace.CutString;
import io.granary.slots.keyspace.LargeValueVisitor;
import io.granary.slots.keyspace.NotedKeys;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.SnapshotVisitor;
import io.granary.slots.keyspace.SnapshotWalk;
import io.granary.slots.tree.CutNote;
import java.io.ByteArrayOutputStream;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A snapshot reads a long string in place, and shows it as it was at the cut. */
class LongStringSnapshotTest {

    private static final int LENGTH = 2_000_003;
    private static final int FEW_BYTES = 256 * 1024;

    private final InProcess server = new InProcess(false, 1_000_000);
    private final byte[] value = new byte[LENGTH];
    private final ByteArrayOutputStream shown = new ByteArrayOutputStream();
    private final SnapshotWalk walk = server.keyspace().snapshot(null, new Pieces());

    private final class Pieces implements SnapshotVisitor, LargeValueVisitor {

        @Override
        public int wholeStringBytesMax() {
            return CutString.PIECE_BYTES;
        }

        @Override
        public void visit(int database, SlotStore store, NotedKeys notes, long record) {
            throw new AssertionError("a whole string");
        }

        @Override
        public LargeValueVisitor largeValues() {
            return this;
        }

        @Override
        public void piece(CutString string, int position, long offset, int length) {
            assertThat(position).isEqualTo(shown.size());
            assertThat(string.expiryMs()).isEqualTo(-1);
            assertThat(string.memory().asSlice(string.keyOffset(), string.keyLength()).toArray(ValueLayout.JAVA_BYTE))
                    .isEqualTo(ascii("key"));
            shown.writeBytes(string.memory().asSlice(offset, length).toArray(ValueLayout.JAVA_BYTE));
        }

        @Override
        public void begins(CutNote tree) {
            throw new AssertionError("a tree");
        }

        @Override
        public void leaf(long leaf, long elements) {
            throw new AssertionError("a tree");
        }

        @Override
        public void ends() {
            throw new AssertionError("a tree");
        }
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    @BeforeEach
    void takeTheCut() {
        new Random(1).nextBytes(value);
        server.ask(List.of(ascii("SET"), ascii("key"), value));
        walk.begin(() -> { });
    }

    @AfterEach
    void close() {
        walk.abort();
        server.close();
    }

    private long pageBytes() {
        return server.keyspace().memory().pageBytes();
    }

    private void readFirstPiece() {
        while (shown.size() == 0) {
            assertThat(walk.step(1)).isTrue();
        }
    }

    private void change(String requests) {
        for (String request : requests.split("; ", -1)) {
            assertThat(server.ask(request).isError()).as(request).isFalse();
        }
    }

    private void assertRestIsAsAtTheCut() {
        // takes the memory of the string if the snapshot has not pinned it
        change("SETRANGE other 1999999 x");
        assertThat(walk.step(Long.MAX_VALUE)).isFalse();
        assertThat(Arrays.mismatch(shown.toByteArray(), value)).as("the first wrong byte").isEqualTo(-1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"SETBIT key 8000000 0; SETBIT key 8000001 1; SETBIT key 8000000 1; SETBIT key 7 1",
            "SETRANGE key 999420 changed-here", "BITFIELD key INCRBY u8 2400000 1 SET i64 8028130 -1 INCRBY u8 #2000002 1",
            "APPEND key more; SETRANGE key 2000000 changed", "EXPIRE key 100; PERSIST key", "SET key short", "DEL key", "FLUSHALL SYNC",
            "RENAME key a-longer-name; SETRANGE a-longer-name 999420 changed", "MOVE key 1"})
    @Tag("system")
    void aCommonChangeCopiesLittle(String requests) {
        readFirstPiece();
        long before = pageBytes();
        change(requests);
        assertThat(pageBytes() - before).isLessThan(FEW_BYTES);
        assertRestIsAsAtTheCut();
    }

    @ParameterizedTest
    @ValueSource(strings = {"SETRANGE key 999420 changed", "SETRANGE key 3000000 longer; SETRANGE key 999420 changed", "BITOP NOT key key",
            "SETRANGE zeros 1900000 x; BITOP OR key zeros; SETRANGE key 2000000 x", "RENAME key new; SETRANGE new 999420 changed",
            "SADD set member; SUNIONSTORE key set", "FLUSHALL SYNC"})
    @Tag("system")
    void anyChangeBeforeTheFirstPieceLeavesTheCut(String requests) {
        change(requests);
        assertRestIsAsAtTheCut();
    }

    @Test
    void anAbortedSnapshotFreesItsCopiesAndARemovedString() {
        long before = pageBytes();
        readFirstPiece();
        change("BITOP NOT key key; DEL key");
        assertThat(pageBytes()).isGreaterThan(before + LENGTH / 2);
        walk.abort();
        assertThat(pageBytes()).isLessThan(before - LENGTH + FEW_BYTES);
    }
}
