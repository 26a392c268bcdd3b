package io.granary.node.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.modules.DataTypes;
import io.granary.modules.WithModules;
import io.granary.slots.command.CollectionLimits;
import io.granary.slots.command.ValueKind;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.Listpack;
import io.granary.slots.transcript.InProcess;
import io.granary.slots.types.PackedParts;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A snapshot can be loaded even if a slot move has delivered only a part of a large value. */
@Tag("system")
class ArrivingValuesTest {

    private static final int ELEMENTS = 2_000;
    private static final byte[] KEY = {'k'};

    private final InProcess source = WithModules.server(false, 1_000_000);
    private final Data target = new Data(false);
    private final Data loaded = new Data(false);
    private final Arena arena = Arena.ofConfined();

    @AfterEach
    void close() {
        arena.close();
        loaded.close();
        target.close();
        source.close();
    }

    private MemorySegment bytes(byte... bytes) {
        return arena.allocateFrom(ValueLayout.JAVA_BYTE, bytes);
    }

    private SlotStore sourceStore() {
        return source.keyspace().store(0, 0);
    }

    /** The parts in which a slot move sends the source's value. */
    private List<MemorySegment> parts() {
        List<MemorySegment> parts = new ArrayList<>();
        try (PackedParts packed = new PackedParts(DataTypes.KINDS, source.keyspace().newTrees())) {
            packed.forEach(sourceStore(), sourceStore().find(KEY), part -> parts.add(bytes(part.toArray())));
        }
        return parts;
    }

    /** Adds the value part by part. Returns the number of keys in a snapshot before each part, and after the last one. */
    private List<Long> keysMeanwhile() throws IOException {
        long original = sourceStore().find(KEY);
        ValueType type = ValueType.of(sourceStore().type(original));
        ValueKind kind = DataTypes.KINDS.of(type);
        MemorySegment key = bytes(KEY);
        MemorySegment empty = arena.allocate(Listpack.EMPTY_BYTES);
        Listpack.writeEmpty(empty, 0);
        SlotStore store = target.keyspace.store(0, 0);
        long hash = target.keyspace.hash(key, 0, KEY.length);
        long record = DataTypes.KINDS.put(store, key, 0, KEY.length, hash, empty, 0, Listpack.EMPTY_BYTES,
                Encoding.of(sourceStore().encoding(original)).kind(type), Data.NO_EXPIRY);
        List<Long> keys = new ArrayList<>();
        keys.add(loaded.load(target.rdb()).keys());
        for (MemorySegment part : parts()) {
            record = kind.add(store, record, hash, part, 0, CollectionLimits.NONE);
            keys.add(loaded.load(target.rdb()).keys());
        }
        return keys;
    }

    @Test
    void aHashIsThereFromItsFirstFieldsOn() throws IOException {
        source.ask("HSET k " + IntStream.range(0, ELEMENTS).mapToObj(i -> i + " value").collect(Collectors.joining(" ")));
        List<Long> keys = keysMeanwhile();
        assertThat(keys).hasSizeGreaterThan(2).startsWith(0L);
        assertThat(keys.subList(1, keys.size())).containsOnly(1L);
    }

    @Test
    void aStreamHasTheEntriesAndConsumersThatHaveCome() throws IOException {
        IntStream.rangeClosed(1, ELEMENTS).forEach(i -> source.ask("XADD k " + i + " field value"));
        source.ask("XGROUP CREATE k group 0");
        source.ask("XREADGROUP GROUP group one COUNT 1000 STREAMS k >");
        source.ask("XREADGROUP GROUP group two STREAMS k >");
        assertThat(keysMeanwhile()).hasSizeGreaterThan(ELEMENTS / 100).containsOnly(1L);
    }
}
