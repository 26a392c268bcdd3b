package io.granary.tools.continuous;

import io.granary.node.shared.SavedState;
import io.granary.persistence.disk.PrivateFiles;
import io.granary.slots.SlotSet;
import io.granary.tools.backup.Backup;
import io.granary.tools.cluster.Reason;
import io.granary.tools.continuous.Journal.Succession;
import io.granary.tools.continuous.Moment.Share;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The data of a continuous backup at one second, as files that can be restored like those of any other backup. */
public final class PointInTime implements AutoCloseable {

    private static final String SCRATCH = "restore-";
    /** No restoration takes so long. */
    private static final Duration REMAINS_AFTER = Duration.ofDays(2);

    /** A recording and an offset in its log. */
    private record Place(Path recording, long offset, boolean arriving) {}

    private final Moment moment;
    private final List<Succession> successions;
    private final List<Recording> recordings;
    private final Map<Path, Long> ends = new HashMap<>();
    /** What is wrong with files of the backup. */
    private final List<String> damage = new ArrayList<>();
    /** The calculated data. */
    private final Map<Place, Path> files = new HashMap<>();
    private int calculations;
    private final SavedState shared;
    private final List<String> sharedDamage = new ArrayList<>();
    private final Path scratch;

    private PointInTime(Path folder, Moment moment, List<Succession> successions) throws IOException {
        this.shared = ContinuousBackup.shared(folder).at(Instant.ofEpochSecond(moment.at()), sharedDamage::add);
        this.moment = moment;
        this.successions = successions;
        this.recordings = new ArrayList<>(Recording.allIn(ContinuousBackup.recordings(folder), damage::add).reversed());
        removeRemains(folder);
        // a node resolves relative paths in its own folder
        this.scratch = Files.createTempDirectory(folder.toAbsolutePath(), SCRATCH);
    }

    /** Removes the files of restorations that were killed. */
    private static void removeRemains(Path folder) throws IOException {
        Instant old = Instant.now().minus(REMAINS_AFTER);
        try (DirectoryStream<Path> remains = Files.newDirectoryStream(folder, SCRATCH + "*")) {
            for (Path each : remains) {
                if (Files.getLastModifiedTime(each).toInstant().isBefore(old)) {
                    Recording.deleteAll(each);
                }
            }
        }
    }

    /**
     * Finds the data of a second.
     *
     * @throws IOException if the backup has no data of this second; the message names the nearest ones
     */
    public static PointInTime of(Path folder, Instant time) throws IOException {
        ContinuousBackup.requireKnownFormat(folder);
        Journal.Content content = ContinuousBackup.journal(folder).around(time);
        Moment before = content.before();
        Moment after = content.after();
        if (before == null || before.at() != time.getEpochSecond()) {
            throw new IOException("the backup has no data of this second" + (before == null && after == null ? " or its day"
                    : "; the nearest: " + (before == null ? "" : Instant.ofEpochSecond(before.at()))
                            + (before == null || after == null ? "" : " and ") + (after == null ? "" : Instant.ofEpochSecond(after.at()))));
        }
        return new PointInTime(folder, before, content.successions());
    }

    /** How much later than the second the primaries have told the ends of their logs, in milliseconds. */
    public long lateMs() {
        return moment.lateMs();
    }

    /** The users and settings that the nodes shared. */
    public SavedState shared() {
        return shared;
    }

    /** A text for each damaged file with users and settings; an older state takes its place. */
    public List<String> sharedDamage() {
        return List.copyOf(sharedDamage);
    }

    /**
     * Calculates the data. All files that are needed are checked meanwhile. If one of them is damaged, another recording may have the same
     * data: recordings overlap.
     */
    public List<Backup.Part> parts() throws IOException {
        while (true) {
            Map<Place, SlotSet> places = new LinkedHashMap<>();
            for (Share share : moment.shares()) {
                places.merge(place(share), share.slots(), SlotSet::plus);
            }
            List<Backup.Part> parts = new ArrayList<>();
            for (Map.Entry<Place, SlotSet> each : places.entrySet()) {
                Path file = calculated(each.getKey());
                if (file != null) {
                    parts.add(new Backup.Part(file, each.getValue(), each.getKey().arriving()));
                }
            }
            if (parts.size() == places.size()) {
                return parts;
            }
        }
    }

    /** The RDB with the data of a place. Returns null if its recording is damaged, and forgets the recording. */
    private @Nullable Path calculated(Place place) throws IOException {
        Path known = files.get(place);
        if (known != null) {
            return known;
        }
        Recording recording = recordings.stream().filter(one -> one.folder().equals(place.recording())).findFirst().orElse(null);
        if (recording == null) {
            return null;
        }
        Path own = PrivateFiles.createDirectory(scratch.resolve(Integer.toString(calculations++)));
        try {
            Path file = new Replay(recording, own).to(place.offset(), Instant.ofEpochSecond(moment.at()));
            requireSound(file);
            files.put(place, file);
            return file;
        } catch (DamageException damaged) {
            damage.add(damaged.getMessage());
            recordings.remove(recording);
            return null;
        }
    }

    private static void requireSound(Path rdb) throws DamageException {
        try {
            Backup.Part.checked(rdb, SlotSet.ALL, false);
        } catch (IOException damaged) {
            throw new DamageException(Reason.of(damaged), damaged);
        }
    }

    private Place place(Share share) throws IOException {
        LogSearch.Found found = new LogSearch(successions, recordings, this::end).find(share);
        if (found == null) {
            throw new IOException("the backup lacks a part of the data of slots " + share.slots() + " at this second: "
                    + (damage.isEmpty() ? "a primary had been out of reach for too long" : String.join("; ", damage)));
        }
        return new Place(found.recording().folder(), found.offset(), share.arriving());
    }

    private long end(Recording recording) throws IOException {
        Long known = ends.get(recording.folder());
        if (known == null) {
            known = recording.end().offset();
            ends.put(recording.folder(), known);
        }
        return known;
    }

    /** Removes the files that {@link #parts} has created. */
    @Override
    public void close() throws IOException {
        Recording.deleteAll(scratch);
    }
}
