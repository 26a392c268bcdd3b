package io.granary.tools.continuous;

import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import io.granary.tools.backup.DiskFailure;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Identity;
import io.granary.tools.cluster.Reason;
import io.granary.tools.continuous.Journal.Succession;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Makes sure that there is a receiver for each primary. After a failover, the new primary continues the recording of the old one.
 * For one thread, apart from the methods that say otherwise.
 */
final class Receivers implements AutoCloseable {

    /** Below this length, a log is never replaced by a new snapshot. */
    private static final long LOG_BYTES_MIN = 64L << 20;
    private static final int NUMBERS = 10_000;
    private static final int FORMER_MAX = 30;
    private static final long RETRY_MS = 1000;
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(RETRY_MS);

    private final Path folder;
    private final Access access;
    private final Consumer<String> news;
    /** The receivers by the ID of their primary. */
    private final Map<String, Receiver> receivers = new ConcurrentHashMap<>();
    /** Receivers that will replace one of {@link #receivers} when their snapshot is complete. */
    private final Map<String, Receiver> successors = new HashMap<>();
    /** Receivers that have ended, latest last. Their recordings may have the data of the last seconds. */
    private final Deque<Receiver> former = new ConcurrentLinkedDeque<>();
    /** When a receiver has ended soon after its start, by the ID of the primary. */
    private final Map<String, Long> failedNanos = new HashMap<>();
    /** The recordings that this process has written from the beginning, or has checked. */
    private final Set<Path> known = ConcurrentHashMap.newKeySet();
    /** The recordings with a damaged file. */
    private final Set<Path> damaged = ConcurrentHashMap.newKeySet();
    private int numbered;
    private volatile boolean complete;

    /**
     * @param folder the folder of the recordings
     * @param news gets lines for people
     */
    Receivers(Path folder, Access access, Consumer<String> news) {
        this.folder = folder;
        this.access = access;
        this.news = news;
    }

    /** Whether all slots have been received at one time. From any thread. */
    boolean complete() {
        return complete;
    }

    /** Whether a primary may need a new receiver. From any thread. */
    boolean anyEnded() {
        return receivers.values().stream().anyMatch(Receiver::hasEnded);
    }

    /** Looks at the latest answers of the nodes. Throws an exception if this machine cannot store more. */
    void look(List<NodeAnswer> answers) throws IOException {
        receivers.values().forEach(Receiver::acknowledge);
        successors.values().forEach(Receiver::acknowledge);
        promoteSuccessors();
        for (Iterator<Receiver> each = receivers.values().iterator(); each.hasNext(); ) {
            Receiver receiver = each.next();
            if (isOver(receiver, answers)) {
                receiver.close();
                keep(receiver);
                each.remove();
                if (receiver.ageMs() < RETRY_MS) {
                    failedNanos.put(receiver.nodeId(), System.nanoTime());
                }
            }
        }
        SlotSet received = SlotSet.EMPTY;
        for (NodeAnswer answer : answers) {
            if (answer.isPresentPrimary(answers)) {
                Receiver receiver = receivers.get(answer.nodeId());
                if (receiver == null && mayTry(answer.nodeId())) {
                    receivers.put(answer.nodeId(), start(answer));
                } else if (receiver != null && receiver.follows()) {
                    received = received.plus(answer.slots());
                }
            }
        }
        if (!complete && received.size() == Slot.COUNT) {
            complete = true;
            news.accept("All primaries are recorded: from now on, every second can be restored");
        }
    }

    private void keep(Receiver ended) {
        if (ended.offset() >= 0) {
            former.addLast(ended);
        }
        if (former.size() > FORMER_MAX) {
            former.removeFirst();
        }
    }

    /** The recordings of the last time, and the offsets that they have reached. From any thread. */
    Map<Recording, Long> recorded() {
        Map<Recording, Long> recorded = new HashMap<>();
        Stream.concat(receivers.values().stream(), former.stream()).forEach(receiver -> {
            // the receiver sets its recording before its offset
            long offset = receiver.offset();
            Recording recording = receiver.recording();
            if (offset >= 0 && recording != null) {
                recorded.put(recording, offset);
            }
        });
        return recorded;
    }

    private boolean mayTry(String nodeId) {
        Long failed = failedNanos.get(nodeId);
        return failed == null || System.nanoTime() - failed >= RETRY_NANOS;
    }

    private Receiver start(NodeAnswer primary) throws IOException {
        Recording continued = continuable(primary);
        if (continued != null && known.add(continued.folder())) {
            Thread.ofPlatform().daemon().name("check-recording").start(() -> check(continued));
        }
        Address address = primary.address().expecting(new Identity.NodeId(primary.nodeId()));
        return new Receiver(primary.nodeId(), address, access, continued, continued == null ? 0 : shared(primary, continued),
                this::newRecording);
    }

    /** Checks a recording of an earlier process, while it is continued. */
    private void check(Recording continued) {
        try {
            continued.check();
        } catch (IOException damage) {
            news.accept(Reason.of(damage) + "; beginning again with a new snapshot");
            damaged.add(continued.folder());
        }
    }

    private synchronized Path newRecording() {
        Path next = folder.resolve(String.format(Locale.ROOT, "%013d-%04d", System.currentTimeMillis(), ++numbered % NUMBERS));
        known.add(next);
        return next;
    }

    /** Whether the receiver has ended, its primary is a replica or no member now, or another primary continues its log. */
    private boolean isOver(Receiver receiver, List<NodeAnswer> answers) throws IOException {
        if (receiver.hasEnded()) {
            IOException failure = receiver.failure();
            if (failure instanceof DiskFailure) {
                throw new IOException("the backup of " + receiver.address() + " has ended: " + Receiver.text(failure)
                        + ContinuousBackup.UNAFFECTED, failure);
            }
            if (failure != null) {
                news.accept(receiver.address() + ": " + Receiver.text(failure) + "; trying again");
            }
            return true;
        }
        boolean demoted = answers.stream()
                .anyMatch(answer -> answer.nodeId().equals(receiver.nodeId()) && !answer.isPresentPrimary(answers));
        boolean silent = answers.stream().noneMatch(answer -> answer.nodeId().equals(receiver.nodeId()));
        boolean succeeded = silent && answers.stream().anyMatch(answer -> answer.primary()
                && !answer.slots().isEmpty() && answer.successionOf(receiver.historyId()) != null);
        boolean removed = !answers.isEmpty()
                && answers.stream().flatMap(answer -> answer.known().stream()).noneMatch(node -> node.id().equals(receiver.nodeId()));
        return demoted || succeeded || removed;
    }

    /** The recording that this primary can continue and that reaches furthest; null if there is none. */
    private @Nullable Recording continuable(NodeAnswer primary) throws IOException {
        Recording best = null;
        long furthest = -1;
        for (Recording recording : unused()) {
            long end = Math.min(recording.end().offset(), shared(primary, recording));
            if (end > furthest && end >= recording.segments().getLast().first()) {
                best = recording;
                furthest = end;
            }
        }
        return best;
    }

    /**
     * The offset up to which the log of a primary is the same as that of a recording; -1 if the logs have nothing in common. A replica that
     * takes over may lack the last commands that the backup has received from the former primary.
     */
    private static long shared(NodeAnswer primary, Recording recording) {
        String id = recording.segments().getLast().id();
        Succession succession = primary.successionOf(id);
        return id.equals(primary.id()) ? Long.MAX_VALUE : succession == null ? -1 : succession.until();
    }

    private List<Recording> unused() throws IOException {
        List<Path> used = used();
        return Recording.allIn(folder, _ -> { }).stream().filter(each -> !used.contains(each.folder())).toList();
    }

    /** The folders of the recordings that are being written. */
    private List<Path> used() {
        List<Path> used = new ArrayList<>();
        for (Map<String, Receiver> some : List.of(receivers, successors)) {
            for (Receiver receiver : some.values()) {
                Recording recording = receiver.recording();
                if (recording != null) {
                    used.add(recording.folder());
                }
            }
        }
        return used;
    }

    // ---- new snapshots, old recordings

    /**
     * Begins a new recording if a log is longer than its snapshot, because a restoration has to replay the whole log. Also does so if a
     * file is damaged, because it makes all later moments of the recording useless.
     */
    void replaceRecordings() throws IOException {
        for (Receiver receiver : receivers.values()) {
            Recording recording = receiver.recording();
            if (recording != null && receiver.follows() && !successors.containsKey(receiver.nodeId())
                    && (damaged.contains(recording.folder())
                            || recording.bytes() > Math.max(LOG_BYTES_MIN, Files.size(recording.base())))) {
                successors.put(receiver.nodeId(),
                        new Receiver(receiver.nodeId(), receiver.address(), access, null, 0, this::newRecording));
            }
        }
    }

    private void promoteSuccessors() throws IOException {
        for (Iterator<Map.Entry<String, Receiver>> each = successors.entrySet().iterator(); each.hasNext(); ) {
            Map.Entry<String, Receiver> entry = each.next();
            Receiver successor = entry.getValue();
            Receiver present = receivers.get(entry.getKey());
            boolean overlaps = present == null || present.hasEnded() || present.offset() >= successor.firstOffset();
            if (successor.follows() && overlaps) {
                each.remove();
                if (present != null) {
                    keep(present);
                }
                receivers.put(entry.getKey(), successor);
                if (present != null) {
                    present.close();
                    retire(present.recording());
                }
            } else if (successor.hasEnded()) {
                each.remove();
            }
        }
    }

    /** Notes the end of a recording, from which {@link #removeBefore} counts. */
    private static void retire(@Nullable Recording recording) throws IOException {
        if (recording != null) {
            Files.setLastModifiedTime(recording.segments().getLast().file(), FileTime.from(Instant.now()));
        }
    }

    /** Removes the recordings that ended before a time. */
    void removeBefore(Instant oldest) throws IOException {
        List<Path> used = used();
        for (Path recording : Recording.foldersIn(folder)) {
            if (!used.contains(recording) && Recording.changed(recording).isBefore(oldest)) {
                Recording.delete(recording);
            }
        }
    }

    @Override
    public void close() {
        receivers.values().forEach(Receiver::close);
        successors.values().forEach(Receiver::close);
    }
}
