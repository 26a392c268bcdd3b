package io.granary.tools.surplus;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.ImmutableMap;
import io.granary.persistence.disk.FileDisk;
import io.granary.persistence.disk.PrivateFiles;
import io.granary.resp.CliText;
import io.granary.resp.Frame;
import io.granary.tools.backup.Backup;
import io.granary.tools.backup.DiskOutput;
import io.granary.tools.backup.JsonFile;
import io.granary.tools.client.Access;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.compare.Key;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The folder with the surplus of one take-over. It is filled in three steps. A repetition keeps the result of each step that has ended,
 * because the site may have lost data since.
 *
 * <pre>
 *     surplus.json   which take-over this is; after step 1 the logs; after step 3 the result
 * 1.  logs/          the replication logs. They come first, because a restart loses them most easily
 * 2.  site/          a backup of the whole site
 * 3.  keys.txt       the keys that the logs name
 *     nodes.json, redis-node-*.rdb   a backup with only these keys
 * </pre>
 */
public final class Surplus {

    private static final String STATE = "surplus.json";

    private final Path folder;
    private final TakeOver takeOver;

    public Surplus(Path folder, TakeOver takeOver) {
        this.folder = folder;
        this.takeOver = takeOver;
    }

    /**
     * What a folder holds.
     *
     * @param changed the number of keys whose values are saved
     * @param deleted the number of keys that the site has deleted
     */
    public record Result(long changed, long deleted, List<Gap> gaps) {

        /** The same for programs. */
        public Map<String, Object> facts() {
            return ImmutableMap.of("changed", changed, "deleted", deleted, "gaps", gaps.stream().map(Gap::facts).toList());
        }
    }

    /** Takes a backup of the site. */
    public interface Taking {
        void take(Backup backup) throws IOException;
    }

    /** The list of the keys. */
    public Path list() {
        return folder.resolve("keys.txt");
    }

    /** The folder with the backup of the whole site. */
    public Path site() {
        return folder.resolve("site");
    }

    private Path logs() {
        return folder.resolve("logs");
    }

    /**
     * Saves what the folder lacks. When this method returns, all files are durable and have been read again.
     *
     * @param primaries all primaries of the site, none of which accepts writes
     */
    public Result save(List<NodeReport> primaries, Access access, Taking taking) throws IOException {
        Optional<Result> earlier = saved();
        if (earlier.isPresent()) {
            requireWhole();
            return earlier.get();
        }
        JsonNode state = claim();
        List<Gap> gaps = new ArrayList<>();
        List<SavedLog> logs = new ArrayList<>();
        if (state.has("logs")) {
            state.path("logs").forEach(log -> logs.add(SavedLog.of(log)));
            state.path("gapsOfLogs").forEach(gap -> gaps.add(Gap.of(gap)));
        } else {
            logs.addAll(Backlogs.save(primaries, takeOver.cuts(), PrivateFiles.createDirectories(logs()), access, gaps::add));
            new FileDisk().syncDirectory(logs());
        }
        Map<String, Object> facts = identity();
        facts.put("logs", logs.stream().map(SavedLog::facts).toList());
        facts.put("gapsOfLogs", gaps.stream().map(Gap::facts).toList());
        JsonFile.write(folder.resolve(STATE), facts);

        Backup whole = new Backup(site());
        if (!whole.isComplete()) {
            taking.take(whole);
        }
        Result result = extract(logs, whole, gaps);
        facts.put("result", result.facts());
        JsonFile.write(folder.resolve(STATE), facts);
        return result;
    }

    /** The result of an earlier call of {@link #save}, if it has ended. */
    public Optional<Result> saved() throws IOException {
        JsonNode state = Files.exists(folder.resolve(STATE)) ? JsonFile.read(folder.resolve(STATE)) : null;
        if (state == null || !isOwn(state) || !state.has("result")) {
            return Optional.empty();
        }
        JsonNode result = state.path("result");
        List<Gap> gaps = result.path("gaps").valueStream().map(Gap::of).toList();
        return Optional.of(new Result(result.path("changed").asLong(), result.path("deleted").asLong(), gaps));
    }

    /** The site is about to give up its data, so a folder that was damaged since the first call must not pass for the surplus. */
    private void requireWhole() throws IOException {
        try {
            new Backup(site()).parts();
            new Backup(folder).parts();
            if (!Files.exists(list())) {
                throw new IOException(list() + " is missing");
            }
        } catch (IOException damage) {
            throw new IOException(folder + " no longer holds the whole surplus, so use a new directory: " + damage.getMessage(), damage);
        }
    }

    /** Makes the folder that of this take-over, unless it has other files of value. Returns its state. */
    private JsonNode claim() throws IOException {
        Path file = folder.resolve(STATE);
        if (!Files.exists(file)) {
            new Backup(folder).requireNoOther();
            Path taken = Stream.of(list(), site(), logs()).filter(Files::exists).findFirst().orElse(null);
            if (taken != null) {
                throw new IOException(taken + " exists, and is not overwritten; use a new directory");
            }
            Path parent = PrivateFiles.createDirectories(folder).toAbsolutePath().getParent();
            JsonFile.write(file, identity());
            if (parent != null) {
                new FileDisk().syncDirectory(parent);
            }
        }
        JsonNode state = JsonFile.read(file);
        if (!isOwn(state)) {
            throw new IOException(folder + " holds the surplus of another take-over, which is not overwritten; use a new directory");
        }
        return state;
    }

    private Map<String, Object> identity() {
        Map<String, Object> facts = new LinkedHashMap<>();
        facts.put("pair", takeOver.pair());
        facts.put("epoch", takeOver.epoch());
        return facts;
    }

    private boolean isOwn(JsonNode state) {
        return state.path("pair").asText().equals(takeOver.pair()) && state.path("epoch").asLong(-1) == takeOver.epoch();
    }

    /** Step 3. It needs only the files. */
    private Result extract(List<SavedLog> logs, Backup whole, List<Gap> gapsOfLogs) throws IOException {
        List<Gap> gaps = new ArrayList<>(gapsOfLogs);
        Set<String> histories = whole.histories();
        try (KeySet keys = new KeySet()) {
            for (SavedLog log : logs) {
                ChangedKeys.find(logs(), log, keys, gaps::add);
                if (!histories.contains(log.id())) {
                    gaps.add(Gap.lost(log.slots(),
                            "the shard of " + log.primary() + " has restarted or failed over before the backup, so the "
                            + "saved values may be older than its log"));
                }
            }
            Backup surplus = new Backup(folder);
            surplus.excerpt(whole, entry -> keys.mark(entry.database(), entry.key().segment().asSlice(0, entry.key().length())));
            // reads the files again, and checks their sums
            surplus.parts();
            return writeList(keys, gaps);
        }
    }

    /** A line for each key: {@code changed} or {@code deleted}, the database, and the name as redis-cli quotes it. Tabs separate them. */
    private Result writeList(KeySet keys, List<Gap> gaps) throws IOException {
        long[] changed = new long[1];
        long[] deleted = new long[1];
        try (DiskOutput file = DiskOutput.to(list())) {
            OutputStream out = new BufferedOutputStream(file);
            keys.forEach((database, name, exists) -> {
                (exists ? changed : deleted)[0]++;
                out.write(((exists ? "changed\t" : "deleted\t") + Key.place(database) + "\t" + CliText.of(new Frame.Bulk(name)) + "\n")
                        .getBytes(StandardCharsets.US_ASCII));
            });
            out.flush();
            file.sync();
        }
        return new Result(changed[0], deleted[0], List.copyOf(gaps));
    }
}
