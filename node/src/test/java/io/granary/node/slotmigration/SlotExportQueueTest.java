package io.granary.node.slotmigration;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.modules.DataTypes;
import io.granary.modules.json.JsonKind;
import io.granary.modules.json.JsonValue;
import io.granary.modules.json.document.Document;
import io.granary.modules.json.document.DocumentBuilder;
import io.granary.modules.json.document.TextParser;
import io.granary.node.changes.ImplicitDeletes;
import io.granary.node.changes.Propagation;
import io.granary.node.changes.UnreadLog;
import io.granary.node.config.Configuration;
import io.granary.node.process.Grant;
import io.granary.node.replay.StreamException;
import io.granary.node.spool.TestSpools;
import io.granary.resp.Request;
import io.granary.resp.RequestDecoder;
import io.granary.resp.RequestLimits;
import io.granary.slots.Slot;
import io.granary.slots.SlotRange;
import io.granary.slots.SlotSet;
import io.granary.slots.command.Effects;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.EvictionPolicy;
import io.granary.slots.keyspace.KeyHash;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.SnapshotWalk;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.memory.MemoryOptions;
import io.granary.slots.memory.NativeMemory;
import io.granary.slots.packed.ListpackBuilder;
import io.granary.slots.packed.NativeBytes;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import java.io.ByteArrayOutputStream;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The data that the source of a slot move writes, decoded as on the target. */
class SlotExportQueueTest {

    private static final SlotSet ALL = SlotSet.of(List.of(new SlotRange(0, Slot.COUNT - 1)));

    private final Keyspace source = keyspace();
    private final LastUse use = new LastUse(EvictionPolicy.NOEVICTION, source.groups(), 1, 1_800_000_000_000L);
    private final Keyspace target = keyspace();
    private long changeBytesMax;
    private final SlotExportQueue outflow = new SlotExportQueue(
            PooledByteBufAllocator.DEFAULT, () -> changeBytesMax, TestSpools.withoutDisk(), use, false, FeatureLevel.REDIS,
            source.newTrees());

    private static Keyspace keyspace() {
        return new Keyspace(NativeMemory.reserve(1L << 30, MemoryOptions.TEST), new KeyHash(1, 2), 1, true, 64);
    }

    @AfterEach
    void close() {
        outflow.close();
        source.close();
        target.close();
    }

    private static MemorySegment nativeBytes(byte[] bytes) {
        return Arena.ofAuto().allocate(Math.max(1, bytes.length)).copyFrom(MemorySegment.ofArray(bytes));
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    private void put(String key, String value) {
        byte[] name = bytes(key);
        MemorySegment place = nativeBytes(name);
        MemorySegment text = nativeBytes(bytes(value));
        source.store(0, Slot.of(name)).putString(place, 0, name.length, source.hash(place, 0, name.length),
                text, 0, value.length(), SlotCall.encodingOf(text, 0, value.length()), -1);
    }

    private void walk() {
        SnapshotWalk walk = source.snapshotSlotBySlot(ALL, outflow);
        walk.begin(() -> { });
        while (walk.step(Long.MAX_VALUE)) {
            takeWritten();
        }
    }

    private final ByteArrayOutputStream written = new ByteArrayOutputStream();

    private void takeWritten() {
        for (ByteBuf next = outflow.next(); next != null; next = outflow.next()) {
            byte[] part = new byte[next.readableBytes()];
            next.readBytes(part);
            written.writeBytes(part);
            next.release();
        }
    }

    private List<Request> requests() {
        takeWritten();
        MemorySegment all = nativeBytes(written.toByteArray());
        RequestDecoder decoder = new RequestDecoder(RequestLimits.DEFAULT);
        List<Request> requests = new ArrayList<>();
        for (int at = 0; at < written.size(); at = decoder.consumed()) {
            Request request = new Request();
            assertThat(decoder.decode(all, at, written.size(), request)).isEqualTo(RequestDecoder.Result.COMPLETE);
            requests.add(request);
        }
        return requests;
    }

    private static Map<String, String> content(Keyspace keyspace) {
        Map<String, String> content = new TreeMap<>();
        for (int slot = 0; slot < Slot.COUNT; slot++) {
            SlotStore store = keyspace.storeIfPresent(0, slot);
            if (store != null) {
                long cursor = 0;
                do {
                    cursor = store.table().scan(cursor, Integer.MAX_VALUE, record -> content.put(
                            text(store, store.keyOffset(record), store.keyLength(record)),
                            text(store, store.valueOffset(record), store.valueLength(record))));
                } while (cursor != 0);
            }
        }
        return content;
    }

    private static String text(SlotStore store, long offset, long length) {
        return new String(store.memory().asSlice(offset, length).toArray(ValueLayout.JAVA_BYTE), StandardCharsets.US_ASCII);
    }

    @Test
    void anOlderTargetLimitsTheFeatureLevelOnlyOfItsSlots() {
        Propagation propagation = new Propagation(new UnreadLog());
        propagation.follow(outflow);
        outflow.reached(0, 0);
        assertThat(propagation.followersHave(FeatureLevel.V0_7_0, 0)).isFalse();
        assertThat(propagation.followersHave(FeatureLevel.REDIS, 0)).isTrue();
        assertThat(propagation.followersHave(FeatureLevel.V0_7_0, 1)).isTrue();
    }

    @Test
    void recordsOfAllSizesArriveWhole() throws StreamException {
        IntStream.range(0, 2000).forEach(i -> put("{tag}" + i, "value " + i));
        IntStream.range(0, 2000).forEach(i -> put("key:" + i, "x".repeat(i % 100)));
        put("long key ".repeat(5000), "short");
        for (int length : new int[] {16_000, 16_384, 100_000, 256 * 1024, 256 * 1024 + 1, 1_000_000}) {
            put("value of " + length, "abcdefg".repeat(length / 7 + 1).substring(0, length));
        }
        walk();
        RecordImporter arriving =
                new RecordImporter(target, new Propagation(new UnreadLog()), ALL, () -> true, _ -> Grant.NOW, _ -> { });
        for (Request request : requests()) {
            if (request.is(2, "RECORDS")) {
                arriving.take(request, use);
            }
        }
        assertThat(content(target)).hasSize(4007).isEqualTo(content(source));
    }

    /** A record may end anywhere in a request and in a block. */
    @Test
    @Tag("seeded")
    @Tag("system")
    void recordsAroundTheLimitsOfRequestsAndBlocksArriveWhole() throws StreamException {
        long seed = Long.getLong("granary.seed", 1);
        Random random = new Random(seed);
        int[] limits = {0, 100, 9_900, 16 * 1024, 32 * 1024, RequestBlocks.BLOCK_BYTES};
        for (int i = 0; i < 2000; i++) {
            int length = Math.max(0, limits[random.nextInt(limits.length)] + random.nextInt(-150, 150));
            put((i % 3 == 0 ? "" : "{tag}") + i, Character.toString('a' + i % 26).repeat(length));
        }
        walk();
        RecordImporter arriving =
                new RecordImporter(target, new Propagation(new UnreadLog()), ALL, () -> true, _ -> Grant.NOW, _ -> { });
        for (Request request : requests()) {
            if (request.is(2, "RECORDS")) {
                arriving.take(request, use);
            }
        }
        assertThat(content(target).equals(content(source))).as("seed " + seed).isTrue();
    }

    private static Document document(Keyspace keyspace, String key) {
        byte[] name = bytes(key);
        SlotStore store = keyspace.store(0, Slot.of(name));
        long record = store.find(name);
        assertThat(record).isNotEqualTo(SlotStore.NONE);
        return JsonValue.document(store, record, store.newTrees());
    }

    private static String json(Document document) {
        try (NativeBytes text = new NativeBytes()) {
            JsonKind.write(document, text);
            return text.text(Integer.MAX_VALUE);
        }
    }

    /** Nodes of the first releases do not know arrays whose numbers take four bytes. */
    @Test
    void vectorsInDocumentsKeepTheirCompactForm() throws StreamException {
        Map<String, String> texts = new TreeMap<>();
        for (int numbers : new int[] {1, 8, 500, 5000}) {
            String text = "{\"v\":[" + "0.0123456789,-0.0987654,".repeat(numbers) + "0.5],\"t\":\"" + "x".repeat(numbers) + "\"}";
            texts.put("document " + numbers, text);
            byte[] name = bytes("document " + numbers);
            MemorySegment key = nativeBytes(name);
            try (NativeBytes document = new NativeBytes()) {
                TextParser.parse(nativeBytes(bytes(text)), 0, text.length(), false, new DocumentBuilder(document));
                DataTypes.KINDS.insert(source.store(0, Slot.of(name)), key, 0, name.length, source.hash(key, 0, name.length),
                        document.segment(), 0, document.length(), Encoding.RAW.kind(ValueType.JSON), -1);
            }
            assertThat(beginsWithShortNumbers(document(source, "document " + numbers))).isEqualTo(numbers > 1);
        }
        walk();
        RecordImporter arriving =
                new RecordImporter(target, new Propagation(new UnreadLog()), ALL, () -> true, _ -> Grant.NOW, _ -> { });
        for (Request request : requests()) {
            if (request.is(2, "RECORDS")) {
                arriving.take(request, use);
            }
        }
        texts.forEach((key, text) -> {
            assertThat(json(document(target, key))).isEqualTo(text);
            assertThat(beginsWithShortNumbers(document(target, key))).as(key).isEqualTo(text.length() > 100);
        });
    }

    private static boolean beginsWithShortNumbers(Document object) {
        return object.hasShortNumbers(object.end(object.first(0)));
    }

    @Test
    void theNumberOfKeysStandsBeforeTheRecordsOfASlot() {
        IntStream.range(0, 3).forEach(i -> put("{tag}" + i, "value"));
        walk();
        List<Request> requests = requests();
        assertThat(requests).hasSize(2);
        assertThat(IntStream.range(0, 5).mapToObj(requests.getFirst()::toText))
                .containsExactly("CLUSTER", "SYNCSLOTS", "KEYS", Integer.toString(Slot.of(bytes("{tag}"))), "3");
        assertThat(requests.getLast().toText(2)).isEqualTo("RECORDS");
    }

    @Test
    void aChangeStandsBehindTheRecordsThatWereShownBeforeIt() {
        put("key", "old");
        walk();
        try (Effects change = new Effects()) {
            change.request(0, 3).arg("SET").arg("key").arg("new").slot(Slot.of(bytes("key")));
            outflow.append(change);
        }
        List<Request> requests = requests();
        assertThat(requests.get(requests.size() - 2).toText(2)).isEqualTo("RECORDS");
        assertThat(requests.getLast().toText(2)).isEqualTo("new");
    }

    private void change(int bytes) {
        try (Effects change = new Effects()) {
            outflow.append(change.request(0, 3).arg("SET").arg("key").arg("x".repeat(bytes)).slot(Slot.of(bytes("key"))));
        }
    }

    @Test
    void aLongStringEntersTheQueueOnlyAsFastAsItIsSent() {
        put("key", "x".repeat(8 << 20));
        SnapshotWalk walk = source.snapshotSlotBySlot(ALL, outflow);
        walk.begin(() -> { });
        while (walk.step(Long.MAX_VALUE)) {
            assertThat(outflow.waiting()).isLessThan(3 << 19);
            takeWritten();
        }
        takeWritten();
        assertThat(written.size()).isGreaterThan(8 << 20);
    }

    @Test
    void onlyChangesCountForTheLimitAlsoBesideAHugeElement() {
        changeBytesMax = 1 << 20;
        MemorySegment key = nativeBytes(bytes("key"));
        try (NativeBytes list = new NativeBytes()) {
            ListpackBuilder elements = new ListpackBuilder(list);
            elements.add(nativeBytes(new byte[8 << 20]), 0, 8 << 20);
            elements.end();
            DataTypes.KINDS.insert(source.store(0, Slot.of(bytes("key"))), key, 0, 3, source.hash(key, 0, 3),
                    list.segment(), 0, list.length(), Encoding.QUICKLIST.kind(ValueType.LIST), -1);
        }
        SnapshotWalk walk = source.snapshotSlotBySlot(ALL, outflow);
        walk.begin(() -> { });
        walk.step(Long.MAX_VALUE);
        assertThat(outflow.waiting()).isGreaterThan(8 << 20);
        change(100);
        assertThat(outflow.broken()).isNull();
        change(3 << 20);
        assertThat(outflow.broken()).contains("writers changed more");
        walk.abort();
    }

    /** They can only be sent when the walk has read the whole slot. */
    @Test
    void manyChangesOfTheSlotThatIsBeingReadDoNotStopTheWalk() {
        int keys = 400;
        int changes = 40;
        IntStream.range(0, keys).forEach(i -> put("{tag}" + i, "value"));
        SnapshotWalk walk = source.snapshotSlotBySlot(ALL, outflow);
        walk.begin(() -> { });
        walk.step(1);
        for (int i = 0; i < changes; i++) {
            try (Effects change = new Effects()) {
                change.request(0, 3).arg("SET").arg("{tag}new").arg("x".repeat(100_000)).slot(Slot.of(bytes("{tag}")));
                outflow.append(change);
            }
        }
        boolean more = true;
        for (int step = 0; more && step < 100; step++) {
            more = walk.step(Long.MAX_VALUE);
            takeWritten();
        }
        assertThat(more).as("the walk goes on for ever").isFalse();
        assertThat(outflow.takeShown()).isEqualTo(keys);
        assertThat(requests()).filteredOn(request -> request.is(0, "SET")).hasSize(changes);
    }

    /** For example, a key expires or is evicted before the walk has reached it. */
    @Test
    void aKeyThatGoesUnaskedIsShownBeforeItsEnd() throws StreamException {
        int keys = 400;
        IntStream.range(0, keys).forEach(i -> put("{tag}" + i, "value"));
        int slot = Slot.of(bytes("{tag}"));
        Propagation propagation = new Propagation(new UnreadLog());
        ImplicitDeletes removals = new ImplicitDeletes(
                propagation, Configuration.initial().flag("lazyfree-lazy-expire"));
        SnapshotWalk walk = source.snapshotSlotBySlot(ALL, outflow);
        walk.begin(() -> propagation.follow(outflow));
        walk.step(1);
        assertThat(outflow.takeShown()).isBetween(1, keys - 1);
        source.lock(slot).lock();
        IntStream.range(0, keys).forEach(i -> removeUnasked(source.store(0, slot), bytes("{tag}" + i), removals));
        source.lock(slot).unlock();
        while (walk.step(Long.MAX_VALUE)) {
            takeWritten();
        }

        RecordImporter arriving =
                new RecordImporter(target, new Propagation(new UnreadLog()), ALL, () -> true, _ -> Grant.NOW, _ -> { });
        for (Request request : requests()) {
            if (request.is(0, "DEL")) {
                SlotStore store = target.store(0, slot);
                long record = store.find(bytes(request.toText(1)));
                assertThat(record).as(request.toText(1)).isNotEqualTo(SlotStore.NONE);
                store.remove(record, store.hash(record));
            } else if (request.is(2, "RECORDS")) {
                arriving.take(request, use);
            }
        }
        assertThat(content(target)).isEmpty();
    }

    private static void removeUnasked(SlotStore store, byte[] key, ImplicitDeletes removals) {
        long record = store.find(key);
        removals.visit(store, record);
        store.remove(record, store.hash(record));
    }
}
