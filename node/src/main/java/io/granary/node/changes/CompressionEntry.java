package io.granary.node.changes;

import io.granary.node.zstd.DictionaryTraining;
import io.granary.resp.Request;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import io.granary.slots.command.Effects;
import io.granary.slots.command.Errors;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.keyspace.Compression;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.memory.MemoryExhaustedException;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The log entry that sets how some slots compress their values: {@code COMPRESSION SLOTS "0-99 200" OFF | DICTIONARY bytes}. It changes no
 * value. A copy needs it only to take as little memory as its source.
 *
 * @param slots at least one
 * @param dictionary null turns compression off; may be empty
 */
@SuppressWarnings("ArrayRecordComponent") // no code changes a dictionary
public record CompressionEntry(SlotSet slots, byte @Nullable [] dictionary) {

    /** What a receiver must understand. */
    public static final FeatureLevel LEVEL = FeatureLevel.V0_7_0;

    /** Enough for a range for each slot. */
    private static final int RANGES_BYTES_MAX = Slot.COUNT * "16383-16383 ".length();

    /** The entries that give these slots the states that they have in a keyspace. */
    public static List<CompressionEntry> of(Keyspace keyspace, SlotSet slots) {
        List<CompressionEntry> entries = new ArrayList<>();
        SlotSet off = slots;
        for (Compression.State state : keyspace.compression().states()) {
            entries.add(new CompressionEntry(slots.and(state.slots()), state.dictionary()));
            off = off.minus(state.slots());
        }
        entries.add(new CompressionEntry(off, null));
        return entries.stream().filter(entry -> !entry.slots.isEmpty()).toList();
    }

    /** Reads the request, or throws a {@link io.granary.slots.command.CommandException}. */
    public static CompressionEntry parse(Request request) {
        boolean on = request.count() == 5 && request.is(3, "DICTIONARY");
        if (!(on || (request.count() == 4 && request.is(3, "OFF"))) || request.length(2) > RANGES_BYTES_MAX) {
            throw Errors.SYNTAX;
        }
        if (on && request.length(4) > DictionaryTraining.DICTIONARY_BYTES) {
            throw Errors.err("a compression dictionary has at most " + DictionaryTraining.DICTIONARY_BYTES + " bytes");
        }
        try {
            return new CompressionEntry(SlotSet.parse(request.toText(2).strip()), on ? request.toBytes(4) : null);
        } catch (IllegalArgumentException _) {
            throw Errors.err("Invalid or out of range slot");
        }
    }

    /** The request. */
    public byte[][] words() {
        Stream<byte[]> head = Stream.of("COMPRESSION", "SLOTS", slots.toString(), dictionary == null ? "OFF" : "DICTIONARY")
                .map(word -> word.getBytes(StandardCharsets.US_ASCII));
        return Stream.concat(head, Stream.ofNullable(dictionary)).toArray(byte[][]::new);
    }

    /**
     * Gives the slots this state, without a log entry.
     *
     * @throws io.granary.slots.command.CommandException if this node cannot use the dictionary. Then nothing has changed
     */
    public void apply(Keyspace keyspace) {
        try {
            keyspace.compression().set(slots, dictionary);
        } catch (IllegalArgumentException | MemoryExhaustedException refused) {
            throw Errors.err(String.valueOf(refused.getMessage()));
        }
    }

    /** As {@link #apply(Keyspace, UnitLog)}, if a condition holds while all slots are locked. Returns whether it did. */
    public boolean applyIf(BooleanSupplier allowed, Keyspace keyspace, UnitLog log) {
        keyspace.lockAll();
        try {
            if (!allowed.getAsBoolean()) {
                return false;
            }
            apply(keyspace, log);
            return true;
        } finally {
            keyspace.unlockAll();
        }
    }

    /**
     * Gives the slots of a primary this state, and logs it. The caller holds all locks or none, and wakes the log afterwards.
     *
     * @throws io.granary.slots.command.CommandException also if a replica does not know the entry
     */
    public void apply(Keyspace keyspace, UnitLog log) {
        keyspace.lockAll();
        try (Effects effects = new Effects()) {
            log.require(LEVEL, false);
            apply(keyspace);
            if (log.active()) {
                byte[][] words = words();
                effects.request(Effects.NO_DATABASE, words.length);
                for (byte[] word : words) {
                    effects.argCopy(MemorySegment.ofArray(word), 0, word.length);
                }
                log.append(effects);
            }
        } finally {
            keyspace.unlockAll();
        }
    }
}
