package io.granary.node.slotmigration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.granary.node.changes.Propagation;
import io.granary.node.changes.UnreadLog;
import io.granary.node.process.Grant;
import io.granary.node.replay.StreamException;
import io.granary.resp.Request;
import io.granary.slots.Slot;
import io.granary.slots.SlotRange;
import io.granary.slots.SlotSet;
import io.granary.slots.command.Requests;
import io.granary.slots.keyspace.AccessClock;
import io.granary.slots.keyspace.EvictionPolicy;
import io.granary.slots.keyspace.KeyHash;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.memory.MemoryOptions;
import io.granary.slots.memory.NativeMemory;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RecordImporterTest {

    private static final long NOW_MS = 1_800_000_000_000L;
    private static final int ROOM_BYTES = 1000;
    private static final String KEY = "key";
    private static final int SLOT = Slot.of(KEY.getBytes(StandardCharsets.US_ASCII));

    private final Keyspace keyspace = new Keyspace(
            NativeMemory.reserve(1L << 30, MemoryOptions.TEST), new KeyHash(1, 2), 1, true, 64);
    private final LastUse here = new LastUse(EvictionPolicy.ALLKEYS_LRU, keyspace.groups(), 1, NOW_MS);
    private boolean wanted = true;
    private final RecordImporter arriving = new RecordImporter(keyspace, new Propagation(new UnreadLog()),
            SlotSet.of(List.of(new SlotRange(SLOT, SLOT))), () -> wanted,
            bytes -> bytes <= ROOM_BYTES ? Grant.NOW : Grant.NEVER, _ -> { });

    @AfterEach
    void close() {
        keyspace.close();
    }

    private static String record(byte part, String key, String value, long expiryMs, int lastUse) {
        byte[] bytes = new byte[PackedRecords.HEAD_BYTES];
        PackedRecords.head(MemorySegment.ofArray(bytes), 0, part, key.length(), value.length(), expiryMs, lastUse);
        return new String(bytes, StandardCharsets.ISO_8859_1) + key + value;
    }

    private static Request records(int slot, String... records) {
        return Requests.of(
                "CLUSTER", "SYNCSLOTS", "RECORDS", Integer.toString(slot), "IDLETIME", String.join("", records));
    }

    private String value() {
        SlotStore store = keyspace.store(0, SLOT);
        long record = store.find(KEY.getBytes(StandardCharsets.US_ASCII));
        return record == SlotStore.NONE ? null : new String(
                store.memory().asSlice(store.valueOffset(record), store.valueLength(record)).toArray(ValueLayout.JAVA_BYTE),
                StandardCharsets.ISO_8859_1);
    }

    @Test
    void aRecordArrivesWithAllThatIsKnownOfIt() throws StreamException {
        assertThat(arriving.take(records(SLOT, record(PackedRecords.BEGINNING, KEY, "one", NOW_MS + 5, 100),
                record(PackedRecords.CONTINUED, KEY, "two", -1, -1)), here)).isEqualTo(2);
        SlotStore store = keyspace.store(0, SLOT);
        long record = store.find(KEY.getBytes(StandardCharsets.US_ASCII));
        assertThat(value()).isEqualTo("onetwo");
        assertThat(store.expiry(record)).isEqualTo(NOW_MS + 5);
        assertThat(AccessClock.idleMs(store.accessClock(record), NOW_MS)).isEqualTo(100_000);
    }

    @Test
    void aStringGetsItsAnnouncedLengthAtOnce() throws StreamException {
        arriving.take(records(SLOT, record(PackedRecords.BEGINNING, KEY, "one", -1, -1),
                record(PackedRecords.CONTINUED, KEY, "two", 3, 9)), here);
        assertThat(value()).isEqualTo("onetwo\0\0\0");
        arriving.take(records(SLOT, record(PackedRecords.CONTINUED, KEY, "six", 6, 9)), here);
        assertThat(value()).isEqualTo("onetwosix");
    }

    @Test
    void aLongStringGrowsOnlyAsItsBytesArrive() throws StreamException {
        int length = 32 << 20;
        String piece = "x".repeat(1 << 20);
        try (RecordImporter unlimited = new RecordImporter(keyspace, new Propagation(new UnreadLog()),
                SlotSet.of(List.of(new SlotRange(SLOT, SLOT))), () -> true, _ -> Grant.NOW, _ -> { })) {
            unlimited.take(records(SLOT, record(PackedRecords.BEGINNING, KEY, "one", -1, -1),
                    record(PackedRecords.CONTINUED, KEY, "two", 3, length)), here);
            assertThat(value()).startsWith("onetwo").hasSize(length / 256);
            unlimited.take(records(SLOT, record(PackedRecords.CONTINUED, KEY, piece, 6, length)), here);
            assertThat(value().length()).isEqualTo(length / 16);
            unlimited.take(records(SLOT, record(PackedRecords.CONTINUED, KEY, piece, 6 + piece.length(), length)), here);
            assertThat(value().length()).isEqualTo(length);
        }
    }

    @Test
    void aStringThatDoesNotFitOrAPieceOutsideOfItEndsTheStream() throws StreamException {
        arriving.take(records(SLOT, record(PackedRecords.BEGINNING, KEY, "one", -1, -1)), here);
        for (String piece : List.of(record(PackedRecords.CONTINUED, KEY, "two", 3, 2 * ROOM_BYTES),
                record(PackedRecords.CONTINUED, KEY, "two", 4, 9), record(PackedRecords.CONTINUED, KEY, "two", Long.MAX_VALUE, 9))) {
            assertThatThrownBy(() -> arriving.take(records(SLOT, piece), here)).isInstanceOf(StreamException.class);
        }
        assertThat(value()).isEqualTo("one");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, PackedRecords.HEAD_BYTES - 1, PackedRecords.HEAD_BYTES, PackedRecords.HEAD_BYTES + 5})
    void aRecordThatIsCutOffEndsTheStream(int length) {
        String whole = record(PackedRecords.BEGINNING, KEY, "one", -1, -1);
        assertThatThrownBy(() -> arriving.take(records(SLOT, whole.substring(0, length)), here))
                .isInstanceOf(StreamException.class);
        assertThat(value()).isNull();
    }

    @Test
    void lengthsThatMakeNoSenseEndTheStream() {
        byte[] head = new byte[PackedRecords.HEAD_BYTES];
        for (int[] lengths : new int[][] {{-1, 4}, {3, -3}, {Integer.MAX_VALUE, Integer.MAX_VALUE}}) {
            PackedRecords.head(
                    MemorySegment.ofArray(head), 0, PackedRecords.BEGINNING, lengths[0], lengths[1], -1, -1);
            String record = new String(head, StandardCharsets.ISO_8859_1) + KEY;
            assertThatThrownBy(() -> arriving.take(records(SLOT, record), here)).isInstanceOf(StreamException.class);
        }
        assertThat(value()).isNull();
    }

    @Test
    void whatBelongsElsewhereEndsTheStream() {
        String record = record(PackedRecords.BEGINNING, KEY, "one", -1, -1);
        String other = record(PackedRecords.BEGINNING, "other", "one", -1, -1);
        String piece = record(PackedRecords.CONTINUED, KEY, "one", -1, -1);
        for (Request request : List.of(records(SLOT + 1, record), records(-1, record), records(Slot.COUNT, record),
                records(SLOT, other), records(SLOT, piece), Requests.of("CLUSTER", "SYNCSLOTS", "RECORDS", "1"))) {
            assertThatThrownBy(() -> arriving.take(request, here)).isInstanceOf(StreamException.class);
        }
        assertThat(keyspace.size(0)).isZero();
    }

    @Test
    void nothingArrivesWhenItIsWantedNoMore() {
        wanted = false;
        Request request = records(SLOT, record(PackedRecords.BEGINNING, KEY, "one", -1, -1));
        assertThatThrownBy(() -> arriving.take(request, here)).isInstanceOf(StreamException.class);
        assertThat(value()).isNull();
    }
}
