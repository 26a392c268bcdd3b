package io.granary.modules.vector;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.modules.DataTypes;
import io.granary.modules.WithModules;
import io.granary.resp.Frame;
import io.granary.slots.command.CallSettings;
import io.granary.slots.command.ExpiredKeys;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.transcript.InProcess;
import io.granary.slots.types.PackedParts;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A vector set that arrives with its links, part by part, as from a file or with a slot. */
@Tag("system")
class LoadedVectorSetTest {

    private static final long SEED = 6;
    private static final int ELEMENTS = 1000;
    private static final double RECALL = 0.95;

    private enum Order { RISING, FALLING, RANDOM }

    private final InProcess source = WithModules.server(false, 0);
    private final InProcess target = WithModules.server(false, 0);
    private final SampleVectors vectors = new SampleVectors(SEED, 32);

    @BeforeEach
    void acceptParts() {
        target.settings(CallSettings.DEFAULT.with(ExpiredKeys.SEEN));
    }

    @AfterEach
    void close() {
        source.close();
        target.close();
    }

    private static List<String> names(Order order) {
        List<String> names = new ArrayList<>(IntStream.range(0, ELEMENTS).mapToObj(Integer::toString).toList());
        switch (order) {
            case RISING -> { }
            case FALLING -> Collections.reverse(names);
            case RANDOM -> Collections.shuffle(names, new Random(SEED));
        }
        return names;
    }

    private List<byte[]> parts() {
        SlotStore store = source.keyspace().store(0, 0);
        List<byte[]> all = new ArrayList<>();
        try (PackedParts parts = new PackedParts(DataTypes.KINDS, source.keyspace().newTrees())) {
            parts.forEach(store, store.find(SampleVectors.ascii("v")), part -> all.add(part.toArray()));
        }
        return all;
    }

    private void load(List<byte[]> parts) {
        assertThat(parts).isNotEmpty().allSatisfy(part -> assertThat(
                target.ask(List.of(SampleVectors.ascii("VLOADCHUNK"), SampleVectors.ascii("v"), part)).text()).isEqualTo("OK"));
    }

    private static List<String> sortedNames(InProcess server) {
        return server.ask("VRANGE v - +").items().stream().map(Frame::text).toList();
    }

    @ParameterizedTest
    @EnumSource
    void itHasTheSameElementsAndLinksAndCanChange(Order order) {
        List<String> names = names(order);
        for (String name : names) {
            source.ask(List.of(SampleVectors.ascii("VADD"), SampleVectors.ascii("v"), SampleVectors.ascii("FP32"), vectors.next(),
                    SampleVectors.ascii(name)));
        }
        List<byte[]> parts = parts();
        load(parts);
        load(parts.subList(1, parts.size()));
        assertThat(sortedNames(target)).as("each element once").isEqualTo(names.stream().sorted().toList());
        assertThat(names).allSatisfy(name ->
                assertThat(target.ask("VLINKS v " + name)).hasToString(source.ask("VLINKS v " + name).toString()));

        List<String> removed = names.subList(0, ELEMENTS / 4);
        removed.forEach(name -> assertThat(target.ask("VREM v " + name).text()).isEqualTo("1"));
        vectors.add(target, ELEMENTS, ELEMENTS / 4);
        assertThat(sortedNames(target)).hasSize(ELEMENTS).isSortedAccordingTo(Comparator.naturalOrder())
                .doesNotContainAnyElementsOf(removed);
        assertThat(vectors.recall(target, 50)).as("seed %d", SEED).isGreaterThan(RECALL);
    }
}
