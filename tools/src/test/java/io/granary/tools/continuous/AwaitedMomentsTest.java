package io.granary.tools.continuous;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.SlotSet;
import io.granary.tools.continuous.Journal.Succession;
import io.granary.tools.continuous.Moment.Share;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A moment can be restored when the recordings have all of its data, and not earlier. */
class AwaitedMomentsTest {

    @TempDir
    private Path folder;
    private Recording recording;
    private final AwaitedMoments awaited = new AwaitedMoments();
    private final List<Moment> missed = new ArrayList<>();

    @BeforeEach
    void begin() throws IOException {
        recording = recordingOf("log", 100);
    }

    private Recording recordingOf(String id, long first) throws IOException {
        Recording begun = Recording.create(folder.resolve(id));
        Recording.Segment segment = begun.next(id, first);
        Files.createFile(segment.file());
        begun.add(segment);
        return begun;
    }

    private static Moment moment(long at, String id, long offset) {
        return new Moment(at, 0, List.of(new Share(id, offset, SlotSet.ALL)));
    }

    private void learn(Succession... successions) {
        awaited.learn(List.of(Answers.of("node other 0", "latest", 0, successions)));
    }

    @Test
    void aMomentDoesNotWaitForDataThatAFailoverHasLost() throws IOException {
        Moment moment = moment(1, "log", 350);
        awaited.add(moment);
        learn(new Succession("next", "log", 300));

        assertThat(awaited.takeArrived(Map.of(recording, 299L), missed)).isEmpty();
        assertThat(awaited.takeArrived(Map.of(recording, 300L), missed)).containsExactly(moment);
    }

    /** A replica that was at offset 150 has continued from the next primary, or from the one after it. */
    @ParameterizedTest
    @ValueSource(strings = {"next", "latest"})
    void aReplicaThatWasBehindDoesNotShortenAMoment(String learned) throws IOException {
        Moment moment = moment(1, "log", 300);
        awaited.add(moment);
        learn(new Succession(learned, "log", 150));
        learn(new Succession("latest", "next", 400), new Succession("next", "log", 300));

        assertThat(awaited.takeArrived(Map.of(recording, 200L), missed)).isEmpty();
        assertThat(awaited.takeArrived(Map.of(recording, 300L), missed)).containsExactly(moment);
    }

    @Test
    void aMomentWaitsForItsData() throws IOException {
        Moment moment = moment(1, "log", 150);
        awaited.add(moment);

        assertThat(awaited.takeArrived(Map.of(recording, 149L), missed)).isEmpty();
        assertThat(awaited.takeArrived(Map.of(recording, 150L), missed)).containsExactly(moment);
        assertThat(awaited.takeArrived(Map.of(recording, 150L), missed)).isEmpty();
        assertThat(missed).isEmpty();
    }

    @Test
    void aMomentBeforeANewSnapshotIsMissed() throws IOException {
        Moment between = moment(2, "other", 250);
        Moment after = moment(3, "other", 400);
        awaited.add(moment(1, "log", 200));
        awaited.add(between);
        awaited.add(after);
        Recording next = recordingOf("other", 300);

        assertThat(awaited.takeArrived(Map.of(recording, 200L, next, 300L), missed)).extracting(Moment::at).containsExactly(1L);
        assertThat(missed).isEmpty();
        assertThat(awaited.takeArrived(Map.of(recording, 200L, next, 400L), missed)).containsExactly(after);
        assertThat(missed).containsExactly(between);
    }
}
