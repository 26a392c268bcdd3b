package io.granary.slots.keyspace;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.foreign.ValueLayout;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class RecordPrefetchTest {

    private static final int BATCH = 50;

    /** The sum of what was read tells that it was the record: its header is not among the zeros of an empty table. */
    @Test
    void recordsOfKeysThatExistAreRead() {
        try (Fixture fixture = new Fixture(false)) {
            RecordPrefetch prefetch = new RecordPrefetch(fixture.keyspace, BATCH);
            for (int i = 0; i < BATCH; i++) {
                prefetch.add(fixture.only(), fixture.hash("k" + i));
            }
            prefetch.run();
            assertThat(prefetch.touched()).isZero();
            fixture.put("k7", "value");
            prefetch.add(fixture.only(), fixture.hash("k7"));
            prefetch.run();
            long record = fixture.only().find(Fixture.bytes("k7"));
            long bucket = fixture.only().table().bucketToTouch(fixture.hash("k7"));
            long expected = wordAt(fixture, bucket) + wordAt(fixture, record) + wordAt(fixture, record + Bucket.BYTES) + 'e';
            assertThat(prefetch.touched()).isEqualTo(expected);
        }
    }

    private static long wordAt(Fixture fixture, long place) {
        return fixture.only().memory().get(ValueLayout.JAVA_LONG_UNALIGNED, place);
    }

    /**
     * One thread writes and removes in a slot while another reads ahead without its lock, through all sizes of the table.
     */
    @Test
    @Tag("system")
    void readingAheadMayRaceWithEverything() throws InterruptedException {
        try (Fixture fixture = new Fixture(false)) {
            SlotStore store = fixture.only();
            RecordPrefetch prefetch = new RecordPrefetch(fixture.keyspace, BATCH);
            AtomicBoolean done = new AtomicBoolean();
            Throwable[] failure = new Throwable[1];
            Thread reader = new Thread(() -> {
                Random random = new Random(1);
                while (!done.get()) {
                    for (int i = 0; i < BATCH; i++) {
                        prefetch.add(store, random.nextLong());
                    }
                    prefetch.run();
                }
            });
            reader.setUncaughtExceptionHandler((_, thrown) -> failure[0] = thrown);
            reader.start();
            for (int round = 0; round < 3; round++) {
                for (int i = 0; i < 20_000; i++) {
                    fixture.put("k" + i, "value");
                }
                for (int i = 0; i < 20_000; i++) {
                    fixture.remove("k" + i);
                }
            }
            done.set(true);
            reader.join();
            assertThat(failure[0]).isNull();
            assertThat(fixture.keyspace.usedMemory()).isZero();
        }
    }
}
