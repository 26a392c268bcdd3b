package io.granary.modules;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.resp.Frame;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.Group;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.tier.Tier;
import io.granary.slots.transcript.InProcess;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Plays each editing command at each size around the borders at which a format changes. It must do there what it does at a usual size,
 * and leave a valid value. So a sweep needs no expected replies: the transcripts show that those at usual sizes are right.
 */
class SizeSweepTest {

    /** As much as the small edits add or remove, so that they also end exactly at a border. */
    private static final int MARGIN_BYTES = Tier.size(10, 100);

    private static final Set<String> UNORDERED = Set.of("HKEYS", "SMEMBERS");

    @AutoClose
    private final InProcess server = WithModules.server(false, 1_000_000);

    private final Set<String> reached = new HashSet<>();

    static Stream<SizeSweep> sweeps() throws IOException {
        return SizeSweep.all().stream().filter(sweep -> Tier.current() == Tier.ANY
                || sweep.items("tier").contains("verify") == (Tier.current() == Tier.VERIFY));
    }

    @ParameterizedTest
    @MethodSource("sweeps")
    @Tag("either")
    @Tag("seeded")
    void anEditDoesTheSameAtEachSize(SizeSweep sweep) {
        sweep.items("config").forEach(setting -> server.configure(setting.split(" ")[0], setting.split(" ")[1]));
        List<String> given = sweep.items("given");
        long otherBytes = create(given, SizeSweep.USUAL).bytes() - SizeSweep.USUAL;
        long[] sizes = LongStream.concat(sweep.numbers("sizes"), sweep.numbers("borders").map(border -> border - otherBytes)
                .flatMap(size -> LongStream.rangeClosed(size - MARGIN_BYTES, size + MARGIN_BYTES))).distinct().toArray();
        for (String edit : sweep.items("edit")) {
            sweep(given, List.of(edit.split("; ")), sweep.items("read"), sizes);
        }
        List<String> states = Stream.concat(sweep.items("reaches").stream(), sweep.items("borders").stream().map(each -> each + " bytes"))
                .toList();
        assertThat(reached).containsAll(states);
    }

    @Test
    void eachCommandThatEditsAPackedFormatHasASweep() throws IOException {
        Set<Group> groups = Set.of(Group.GENERIC, Group.STRING, Group.BITMAP, Group.LIST, Group.HASH, Group.SET, Group.SORTED_SET,
                Group.GEO, Group.STREAM, Group.ARRAY, Group.PATHHASH, Group.JSON);
        List<String> edits = SizeSweep.all().stream().flatMap(sweep -> sweep.items("edit").stream())
                .flatMap(edit -> Stream.of(edit.split("; "))).toList();
        assertThat(WithModules.TABLES.commands().all().stream()
                .filter(command -> command.is(CommandFlag.WRITE) && groups.contains(command.group()))
                .map(command -> command.fullName().replace('|', ' ').toUpperCase(Locale.ROOT))
                .filter(name -> edits.stream().noneMatch(edit -> edit.startsWith(name + " "))))
                .as("without a sweep, as only primaries send them")
                .containsOnly("HSETC", "BITROAROP", "BITLOADCHUNK", "BITCONVERT", "LOADPARTS");
    }

    private void sweep(List<String> given, List<String> edits, List<String> reads, long[] sizes) {
        List<String> requests = Stream.concat(edits.stream(), reads.stream()).toList();
        List<List<String>> usual = play(given, edits, reads, SizeSweep.USUAL).stream()
                .map(reply -> reply.stream().map(SizeSweep::template).toList()).toList();
        for (long size : sizes) {
            List<List<String>> replies = play(given, edits, reads, size);
            for (int i = 0; i < requests.size(); i++) {
                List<String> expected = SizeSweep.fill(usual.get(i), size);
                if (UNORDERED.contains(requests.get(i).split(" ")[0])) {
                    Collections.sort(expected);
                    Collections.sort(replies.get(i));
                }
                assertThat(replies.get(i)).as("%s at size %d: %s", edits, size, requests.get(i)).isEqualTo(expected);
            }
        }
    }

    /** Returns the replies to the edits and the reads. */
    private List<List<String>> play(List<String> given, List<String> edits, List<String> reads, long size) {
        try {
            List<List<String>> replies = new ArrayList<>();
            StoredForm before = create(given, size);
            for (String edit : edits) {
                replies.add(ask(edit, size));
                StoredForm after = checkAll();
                note(before, after);
                before = after;
            }
            reads.forEach(read -> replies.add(ask(read, size)));
            return replies;
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError(edits + " at size " + size, e);
        }
    }

    private StoredForm create(List<String> given, long size) {
        server.prepare("FLUSHDB");
        server.keyspace().reclaim();
        for (String request : given) {
            for (long i = 1; i <= (request.contains("<i>") ? size : 1); i++) {
                server.prepare(arguments(request.replace("<i>", Long.toString(i)), size));
            }
        }
        return checkAll();
    }

    /** Checks both keys, and returns the form of the first. */
    private StoredForm checkAll() {
        SlotStore store = server.keyspace().store(0, 0);
        StoredForm.checked(store, store.find(new byte[] {'d'}));
        return StoredForm.checked(store, store.find(new byte[] {'k'}));
    }

    private void note(StoredForm before, StoredForm after) {
        reached.add(before.bytes() + " bytes");
        if (before.leaves() == 0) {
            reached.add(after.leaves() > 0 ? "becomes a tree" : "stays packed");
        } else {
            reached.add(before.leaves() + " to " + after.leaves() + " leaves");
            reached.add(after.bytes() > 0 ? "becomes packed" : "is a tree");
        }
    }

    private static List<byte[]> arguments(String request, long size) {
        return SizeSweep.fill(List.of(request.split(" ")), size).stream().map(word -> word.getBytes(StandardCharsets.UTF_8)).toList();
    }

    private List<String> ask(String request, long size) {
        List<String> words = new ArrayList<>();
        flatten(server.prepare(arguments(request, size)), words);
        return words;
    }

    private static void flatten(Frame reply, List<String> into) {
        switch (reply) {
            case Frame.Null _ -> into.add("(nil)");
            case Frame.Array array -> {
                into.add("(" + array.items().size() + " items)");
                array.items().forEach(item -> flatten(item, into));
            }
            default -> into.add(reply.text());
        }
    }
}
