package io.granary.tools.following;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.tools.granary.Run;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;

/** Applications that write numbers while their server or cluster is followed, and then move to the cluster that has followed it. */
final class Applications implements AutoCloseable {

    /** How many requests follow each other while the writes wait. On a busy machine, each may take as long as the longest write. */
    private static final int WRITES_OF_A_MOVE = 8;
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    private final List<NumberedWriter> writers = new ArrayList<>();

    void add(NumberedWriter writer) {
        writers.add(writer);
    }

    /** Waits until every application has written so many more numbers. */
    void awaitWrites(int more) {
        int[] before = writers.stream().mapToInt(NumberedWriter::written).toArray();
        await().atMost(PATIENCE).until(() -> IntStream.range(0, before.length)
                .allMatch(i -> writers.get(i).written() >= before[i] + more || writers.get(i).fault() != null));
    }

    /** Pauses all applications, and returns when no write is under way. */
    void hold() {
        writers.forEach(NumberedWriter::hold);
    }

    void release() {
        writers.forEach(NumberedWriter::release);
    }

    /** Runs {@code granary take-over}, and checks how long the applications waited, unless they have to be stopped. */
    void takeOver(String node, double waitMsMax, boolean stopsWriters) {
        if (stopsWriters) {
            takeOverWithStoppedWriters(node);
            return;
        }
        Run run = Run.expecting(0, "take-over", node);
        assertThat(run.out()).contains("has taken over");
        awaitMoved();
        double busyMs = writers.stream().mapToDouble(NumberedWriter::longestWriteMs).max().orElse(0);
        System.out.printf("writers waited %.0f ms, for another write at most %.0f ms; %s%n", waitedMs(), busyMs,
                run.out().lines().findFirst().orElse(""));
        assertThat(waitedMs()).isLessThan(waitMsMax + WRITES_OF_A_MOVE * busyMs);
    }

    private void takeOverWithStoppedWriters(String node) {
        hold();
        assertThat(Run.expecting(0, "take-over", node, "--writers-stopped").out()).contains("has taken over");
        release();
        awaitMoved();
    }

    /** Waits until all applications write at the new place, and stops them. */
    void awaitMoved() {
        await().atMost(PATIENCE).until(() -> writers.stream().allMatch(writer -> writer.hasMoved() || writer.fault() != null));
        awaitWrites(5);
        writers.forEach(NumberedWriter::stop);
        assertThat(writers).extracting(NumberedWriter::fault).containsOnlyNulls();
    }

    /** For how many milliseconds an application could not write. */
    double waitedMs() {
        return writers.stream().mapToDouble(NumberedWriter::waitedMs).max().orElse(0);
    }

    /** Checks that each number was written once and in order, and that all keys of the old place are equal at the new one. */
    void check(Contents before, Contents after) throws IOException {
        for (NumberedWriter writer : writers) {
            List<String> numbers = new ArrayList<>(Objects.requireNonNull(after.list(writer.database(), writer.list())));
            numbers.addAll(Objects.requireNonNull(after.list(writer.database(), writer.laterList())));
            assertThat(numbers).isEqualTo(IntStream.rangeClosed(1, writer.written()).mapToObj(Integer::toString).toList());
        }
        assertThat(Contents.between(before, after)).filteredOn(each -> !each.key().startsWith(NumberedWriter.LATER)).isEmpty();
    }

    @Override
    public void close() {
        writers.forEach(NumberedWriter::close);
    }
}
