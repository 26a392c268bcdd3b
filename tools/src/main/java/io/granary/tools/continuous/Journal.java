package io.granary.tools.continuous;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.granary.persistence.disk.Disk;
import io.granary.persistence.disk.FileDisk;
import io.granary.persistence.disk.PrivateFiles;
import io.granary.slots.SlotSet;
import io.granary.tools.continuous.Moment.Share;
import io.granary.tools.plan.PlanFile;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The moments of a continuous backup: a file for each day (UTC) with one JSON object in a line. Other lines tell which log continues
 * which other log.
 *
 * <pre>
 * {"log":"9f3c...","continues":"77ab...","until":5120}
 * {"at":1797804903,"lateMs":1,"shares":[{"log":"9f3c...","offset":7311,"slots":"0-5460"},...]}
 * </pre>
 */
final class Journal {

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String SUFFIX = ".jsonl";
    /** The beginning of the line of a moment. */
    private static final String MOMENT = "{\"at\":";

    /** A log that continues another one: both are equal up to an offset. */
    record Succession(String id, String previousId, long until) {}

    private final Path folder;
    private final Set<Succession> written = new HashSet<>();
    /** The day whose file has the successions that are in {@link #written}. */
    private LocalDate day = LocalDate.EPOCH;
    /** The file with lines that may not be on disk yet; null if there is none. */
    private final AtomicReference<@Nullable Path> unsynced = new AtomicReference<>();

    Journal(Path folder) {
        this.folder = folder;
    }

    // ---- writing ----

    /** Writes a moment, and the successions that the file of its day does not have yet. */
    void write(Moment moment, Collection<Succession> successions) throws IOException {
        append(moment.at(), successions, json(moment) + "\n");
    }

    /** Writes the successions that the file of a second does not have yet. */
    void write(long second, Collection<Succession> successions) throws IOException {
        append(second, successions, "");
    }

    private void append(long second, Collection<Succession> successions, String last) throws IOException {
        LocalDate today = dayOf(second);
        if (!today.equals(day)) {
            written.clear();
            day = today;
        }
        StringBuilder lines = new StringBuilder();
        for (Succession succession : successions) {
            if (written.add(succession)) {
                lines.append(JSON.createObjectNode().put("log", succession.id()).put("continues", succession.previousId())
                        .put("until", succession.until())).append('\n');
            }
        }
        if (lines.append(last).isEmpty()) {
            return;
        }
        PrivateFiles.createDirectories(folder);
        Path file = folder.resolve(today + SUFFIX);
        // an interrupted write may have left a line without its end
        String start = endsInsideLine(file) ? "\n" : "";
        try (OutputStream out = PrivateFiles.appendToLog(file)) {
            out.write((start + lines).getBytes(StandardCharsets.UTF_8));
        }
        unsynced.set(file);
    }

    /** Makes all lines durable. From any thread: a slow disk must not delay the next moment. */
    void sync() throws IOException {
        Path file = unsynced.getAndSet(null);
        if (file != null) {
            Disk disk = new FileDisk();
            disk.sync(file);
            disk.syncDirectory(folder);
        }
    }

    private static boolean endsInsideLine(Path file) throws IOException {
        if (!Files.exists(file) || Files.size(file) == 0) {
            return false;
        }
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            ByteBuffer last = ByteBuffer.allocate(1);
            return channel.read(last, channel.size() - 1) == 1 && last.get(0) != '\n';
        }
    }

    private static ObjectNode json(Moment moment) {
        ObjectNode line = JSON.createObjectNode().put("at", moment.at()).put("lateMs", moment.lateMs());
        ArrayNode shares = line.putArray("shares");
        for (Share share : moment.shares()) {
            ObjectNode one = shares.addObject().put("log", share.id()).put("offset", share.offset())
                    .put("slots", share.slots().toString().replace(' ', ','));
            if (share.arriving()) {
                one.put("arriving", true);
            }
        }
        return line;
    }

    // ---- reading ----

    /**
     * What a restoration needs.
     *
     * @param before the last moment that is not later than the time, or null
     * @param after the first moment that is later, or null
     * @param successions all of them
     */
    record Content(@Nullable Moment before, @Nullable Moment after, List<Succession> successions) {}

    /**
     * Finds the moments next to a time, within a day. A day has so many moments that they are not kept in memory. If the clock was set
     * back, a second is there twice, and the one that was written last counts.
     */
    Content around(Instant time) throws IOException {
        LocalDate middle = LocalDate.ofInstant(time, ZoneOffset.UTC);
        long second = time.getEpochSecond();
        @Nullable Moment[] next = new Moment[2];
        Set<Succession> successions = new HashSet<>();
        for (Path file : files()) {
            LocalDate of = dayOf(file);
            boolean near = !of.isBefore(middle.minusDays(1)) && !of.isAfter(middle.plusDays(1));
            read(file, at -> near && isNext(at, second, next[at <= second ? 0 : 1]),
                    moment -> next[moment.at() <= second ? 0 : 1] = moment, successions::add);
        }
        return new Content(next[0], next[1], List.copyOf(successions));
    }

    /** Whether a moment is at least as near to a second as the nearest one so far, on the same side. */
    private static boolean isNext(long at, long second, @Nullable Moment nearest) {
        return nearest == null || Math.abs(at - second) <= Math.abs(nearest.at() - second);
    }

    private List<Path> files() throws IOException {
        return Recording.filesIn(folder).filter(file -> file.getFileName().toString().matches("\\d{4}-\\d\\d-\\d\\d\\.jsonl"))
                .sorted().toList();
    }

    /** @param wanted whether to read the moment of a second */
    private static void read(Path file, LongPredicate wanted, Consumer<Moment> moments, Consumer<Succession> successions)
            throws IOException {
        // any byte is a character here, because a damaged line must not hide the others
        try (BufferedReader lines = Files.newBufferedReader(file, StandardCharsets.ISO_8859_1)) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                // a long backup has millions of moments, of which two are needed
                JsonNode node = isMoment(line) && !wanted.test(secondOf(line)) ? null : parsed(line);
                if (node == null) {
                    continue;
                }
                if (node.has("continues")) {
                    successions.accept(new Succession(
                            node.path("log").asText(), node.path("continues").asText(), node.path("until").asLong()));
                } else if (node.has("at") && wanted.test(node.path("at").asLong())) {
                    accept(node, moments);
                }
            }
        }
    }

    private static boolean isMoment(String line) {
        return line.startsWith(MOMENT);
    }

    /** The second of a moment, without the rest of the line; 0 if it is damaged. */
    private static long secondOf(String line) {
        long second = 0;
        for (int i = MOMENT.length(); i < line.length() && Character.isDigit(line.charAt(i)); i++) {
            second = second * 10 + line.charAt(i) - '0';
        }
        return second;
    }

    /** Returns null for a line whose write was interrupted: its moment is missing. */
    private static @Nullable JsonNode parsed(String line) {
        try {
            return JSON.readTree(line);
        } catch (JsonProcessingException _) {
            return null;
        }
    }

    private static void accept(JsonNode node, Consumer<Moment> moments) {
        try {
            moments.accept(moment(node));
        } catch (IllegalArgumentException _) {
            // a damaged line, whose moment is missing
        }
    }

    private static Moment moment(JsonNode node) {
        List<Share> shares = new ArrayList<>();
        for (JsonNode share : node.path("shares")) {
            SlotSet slots = PlanFile.slots(share.path("slots").asText());
            shares.add(new Share(share.path("log").asText(), share.path("offset").asLong(), slots, share.path("arriving").asBoolean()));
        }
        return new Moment(node.path("at").asLong(), node.path("lateMs").asLong(), shares);
    }

    // ---- removing ----

    /** Removes the files of days that ended before a time. */
    void removeBefore(Instant time) throws IOException {
        for (Path file : files()) {
            if (dayOf(file).plusDays(1).atStartOfDay(ZoneOffset.UTC).toInstant().isBefore(time)) {
                Files.delete(file);
            }
        }
    }

    private static LocalDate dayOf(Path file) {
        return LocalDate.parse(file.getFileName().toString().replace(SUFFIX, ""));
    }

    private static LocalDate dayOf(long unixSeconds) {
        return LocalDate.ofInstant(Instant.ofEpochSecond(unixSeconds), ZoneOffset.UTC);
    }
}
