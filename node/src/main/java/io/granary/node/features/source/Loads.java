package io.granary.node.features.source;

import static io.granary.node.config.Latin1.bytes;

import io.granary.node.dispatch.BackgroundCommands;
import io.granary.node.fault.Faults;
import io.granary.node.features.source.KeyLoad.End;
import io.granary.node.system.Clock;
import io.granary.resp.Frame;
import io.granary.sources.Row;
import io.granary.sources.SourceDefinition.Times;
import io.granary.sources.SourceException;
import io.granary.sources.SourceKey;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * The loads of this node. There is at most one for a key. The methods that begin and supersede a load are called while the lock of the
 * key's slot is held, and a row is stored with the same lock. So a row that was read before a client's change never replaces the change.
 */
final class Loads {

    private static final int RUNNING_MAX = 10_000;
    /** While the node may not change a slot, a loaded row waits. */
    private static final long STORE_PERIOD_MS = 10;
    private static final int STORE_TRIES = 100;

    private final Map<ByteBuffer, KeyLoad> running = new ConcurrentHashMap<>();
    private final SourceThreads threads;
    private final Clock clock;
    private final Faults faults;

    Loads(SourceThreads threads, Clock clock, Faults faults) {
        this.threads = threads;
        this.clock = clock;
        this.faults = faults;
    }

    /** The running load of a key, or null. */
    @Nullable KeyLoad running(ByteBuffer key) {
        return running.get(key);
    }

    /** Begins to load a key. Returns null if too many loads are running. */
    @Nullable KeyLoad begin(KeySource source, SourceKey key, int slot) {
        if (running.size() >= RUNNING_MAX) {
            return null;
        }
        KeyLoad load = new KeyLoad(source, key, slot);
        running.put(load.name(), load);
        threads.ask(() -> ask(load));
        return load;
    }

    /** Notes that a client changes a key: what is being loaded for it is out of date. */
    void supersede(ByteBuffer key) {
        KeyLoad load = running.isEmpty() ? null : running.remove(key);
        if (load != null) {
            load.end(End.SUPERSEDED, null);
        }
    }

    /** Lets all waiting clients check again whether this node still serves them. */
    void wakeAll() {
        running.values().forEach(KeyLoad::wake);
    }

    private void ask(KeyLoad load) {
        KeySource source = load.source();
        long timeoutMs = source.definition().times().timeout();
        try {
            if (!source.permits().tryAcquire(timeoutMs, TimeUnit.MILLISECONDS)) {
                throw new SourceException("has answered too slowly: no load could begin in " + timeoutMs + " ms");
            }
            Row row;
            try {
                row = source.backend().load(load.key());
            } finally {
                source.permits().release();
            }
            source.worked();
            threads.store(commands -> storeOrFail(commands, load, row, STORE_TRIES));
        } catch (SourceException failure) {
            if (!failure.isOfKey()) {
                source.failed(failure, clock.unixMs());
            }
            fail(load, String.valueOf(failure.getMessage()));
        } catch (InterruptedException _) {
            fail(load, "cannot be asked, because the node stops");
        } catch (RuntimeException | Error fault) {
            faults.report("a load from the source " + source.definition().name(), fault);
            fail(load, "cannot be used because of an internal fault");
        }
    }

    private void fail(KeyLoad load, String reason) {
        load.source().countFailedLoad();
        running.remove(load.name(), load);
        load.end(End.FAILED, load.source().error(reason));
    }

    private void storeOrFail(BackgroundCommands commands, KeyLoad load, @Nullable Row row, int tries) {
        try {
            store(commands, load, row, tries);
        } catch (RuntimeException | Error fault) {
            // the clients must not wait for ever
            fail(load, "has a value that cannot be stored because of an internal fault");
            throw fault;
        }
    }

    /** Stores a row, unless the key has changed meanwhile. */
    private void store(BackgroundCommands commands, KeyLoad load, @Nullable Row row, int tries) {
        if (row != null && commands.memoryRefusal() != null) {
            fail(load, "has a value for which there is no memory: maxmemory or memory-limit is reached");
            return;
        }
        List<Frame> replies = new ArrayList<>();
        AtomicBoolean stored = new AtomicBoolean();
        boolean done = commands.inOwnSlot(load.slot(), () -> {
            if (running.remove(load.name(), load)) {
                Row newest = newest(commands, load, row);
                stored.set(newest != null);
                if (newest == null) {
                    load.source().missing().add(load.name(), clock.unixMs());
                }
                commands(load, newest).forEach(command -> replies.add(commands.run(command)));
            }
        });
        if (!done && tries > 0 && load.end() == null) {
            load.wake();
            threads.storeAfter(STORE_PERIOD_MS, later -> storeOrFail(later, load, row, tries - 1));
            return;
        }
        running.remove(load.name(), load);
        Frame error = replies.stream().filter(Frame::isError).findFirst().orElse(null);
        if (error != null) {
            fail(load, "has a value that cannot be stored: " + error.text());
            return;
        }
        load.source().countLoad(row != null);
        load.end(!done ? End.SUPERSEDED : stored.get() ? End.STORED : End.NO_ROW, null);
    }

    /**
     * A change that the source does not have yet is newer than its row. The key itself may have been evicted. Columns that changes do not
     * write come from the row.
     */
    private static @Nullable Row newest(BackgroundCommands commands, KeyLoad load, @Nullable Row row) {
        ChangeWriter writer = load.source().writer();
        ChangeQueue.Entry change = writer == null ? null : writer.queue().get(load.key().name(), load.slot(), commands);
        if (change == null) {
            return row;
        }
        Row changed = change.change().row();
        if (!(changed instanceof Row.Fields(Map<String, byte[]> saved))) {
            return changed;
        }
        Map<String, byte[]> fields = new LinkedHashMap<>(row instanceof Row.Fields(Map<String, byte[]> old) ? old : Map.of());
        load.source().definition().savedFields().forEach(fields::remove);
        fields.putAll(saved);
        return fields.isEmpty() ? null : new Row.Fields(fields);
    }

    private List<byte[][]> commands(KeyLoad load, @Nullable Row row) {
        Times times = load.source().definition().times();
        byte[] key = load.key().name();
        byte[] expiry = bytes(Long.toString(clock.unixMs() + times.ttl() + times.stale()));
        List<byte[][]> commands = new ArrayList<>();
        switch (row) {
            case null -> commands.add(new byte[][] {bytes("DEL"), key});
            case Row.Text(byte[] value) -> commands.add(times.ttl() == 0 ? new byte[][] {bytes("SET"), key, value}
                    : new byte[][] {bytes("SET"), key, value, bytes("PXAT"), expiry});
            case Row.Fields(Map<String, byte[]> fields) -> {
                commands.add(new byte[][] {bytes("DEL"), key});
                List<byte[]> words = new ArrayList<>(List.of(bytes("HSET"), key));
                fields.forEach((field, value) -> {
                    words.add(field.getBytes(StandardCharsets.UTF_8));
                    words.add(value);
                });
                commands.add(words.toArray(byte[][]::new));
                if (times.ttl() > 0) {
                    commands.add(new byte[][] {bytes("PEXPIREAT"), key, expiry});
                }
            }
        }
        return commands;
    }
}
