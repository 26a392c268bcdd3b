package io.granary.node.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.keyspace.SlotStore;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A snapshot reads a long string where it is stored. */
class LongStringsTest {

    private static final int MB = 1 << 20;
    private static final long EXPIRY_MS = 4_000_000_000_000L;
    private static final String KEY = "k";

    private final Data data = new Data(false);
    private final Data copy = new Data(false);

    @AfterEach
    void close() {
        copy.close();
        data.close();
    }

    private static String noise(int length) {
        byte[] bytes = new byte[length];
        new Random(length).nextBytes(bytes);
        return Data.text(bytes);
    }

    /** Takes a snapshot that needs little memory, and compares it with the data at its beginning. Returns its length. */
    private int snapshot(Consumer<SlotStore> changeAfterTheCut) throws IOException {
        Map<String, String> expected = data.content();
        long before = data.memory.pageBytes();
        Data.Gathering sink = new Data.Gathering() {
            @Override
            public void chunk(ByteBuf chunk) throws IOException, InterruptedException {
                if (bytes.size() == 0) {
                    data.keyspace.lock(0).lock();
                    changeAfterTheCut.accept(data.keyspace.store(0, 0));
                    data.keyspace.lock(0).unlock();
                }
                super.chunk(chunk);
                assertThat(data.memory.pageBytes() - before).as("the bytes of the snapshot").isLessThan(2 * MB);
            }
        };
        new RdbStream(data.services, RdbForm.FILE).run(() -> null, sink);
        assertThat(sink.failure).isNull();
        copy.load(sink.bytes.toByteArray());
        assertThat(copy.content().equals(expected)).as("the snapshot has the data of its beginning").isTrue();
        return sink.bytes.size();
    }

    private static void overwrite(SlotStore store, int from, int count) {
        long record = store.find(new byte[] {'k'});
        store.keep(record, from, count);
        store.memory().asSlice(store.valueOffset(record) + from, count).fill((byte) 1);
    }

    @Test
    @Tag("system")
    void longAndShortStringsKeepTheirDatabasesAndExpiries() throws IOException {
        for (int i = 0; i < 6; i++) {
            data.put(i % 3, "long" + i, noise(MB + MB * i / 2), i % 2 == 0 ? EXPIRY_MS : Data.NO_EXPIRY);
            data.put(i % 4, "short" + i, noise(i), Data.NO_EXPIRY);
        }
        snapshot(_ -> { });
    }

    @Test
    @Tag("system")
    void aWriterCopiesOnlyThePagesThatItChanges() throws IOException {
        data.put(0, KEY, noise(20 * MB + 1), EXPIRY_MS);
        snapshot(store -> overwrite(store, 19 * MB - 1, 10_000));
    }

    /** A slot move allocates a string at once, and then fills it. */
    @Test
    void aWriterCopiesNoPagesOfZeros() throws IOException {
        data.put(0, KEY, noise(5000) + "\0".repeat(8 * MB), Data.NO_EXPIRY);
        snapshot(store -> overwrite(store, 0, 8 * MB + 5000));
    }

    @Test
    @Tag("system")
    void aStringIsCompressedIfTheResultIsShort() throws IOException {
        data.put(0, KEY, "0123456789".repeat(MB) + noise(MB), Data.NO_EXPIRY);
        assertThat(snapshot(_ -> { })).isLessThan(2 * MB);
    }

    @Test
    @Tag("system")
    void aStringIsNotCompressedIfTheResultWouldTakeMuchMemory() throws IOException {
        data.put(0, KEY, "0123456789".repeat(MB / 8) + noise(9 * MB), Data.NO_EXPIRY);
        assertThat(snapshot(_ -> { })).isGreaterThan(10 * MB);
    }
}
