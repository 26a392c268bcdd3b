package io.granary.persistence.aof;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The list of the files that make up an append-only file: a base with a snapshot, followed by incremental files with the
 * commands since then. History files are no longer needed, and will be deleted.
 *
 * <p>A manifest is immutable. Each change creates a new one. Source: aof.c of Redis 7.4.
 *
 * @param base the snapshot, or null
 * @param history files that a rewrite has replaced, newest first
 * @param increments the incremental files, oldest first
 * @param lastBase the highest number of a base so far
 * @param lastIncrement the highest number of an incremental file so far
 */
public record AofManifest(
        @Nullable Part base, List<Part> history, List<Part> increments, long lastBase, long lastIncrement) {

    /** The manifest of a server that has no append-only file yet. */
    public static final AofManifest EMPTY = new AofManifest(null, List.of(), List.of(), 0, 0);

    private static final String CHECK = "# CRC32C of the lines below: ";
    private static final int LINE_BYTES_MAX = 1023;
    private static final int WORDS_MIN = 6;

    /** The purpose of a file. */
    public enum Type {
        BASE('b'), HISTORY('h'), INCREMENT('i');

        private final char mark;

        Type(char mark) {
            this.mark = mark;
        }
    }

    /**
     * One file of the append-only file.
     *
     * @param number bases and increments are numbered separately
     */
    public record Part(String name, long number, Type type) {}

    // ---- changes ----

    /** Adds a new incremental file, which takes all commands from now on. */
    public AofManifest withIncrement(String fileName) {
        long number = lastIncrement + 1;
        List<Part> more = new ArrayList<>(increments);
        more.add(new Part(fileName + "." + number + ".incr.aof", number, Type.INCREMENT));
        return new AofManifest(base, history, List.copyOf(more), lastBase, number);
    }

    /**
     * Replaces the base.
     *
     * @param suffix {@code rdb} or {@code aof}
     * @param kept the number of incremental files, counted from the newest, that the new base does not include
     */
    public AofManifest rewritten(String fileName, String suffix, int kept) {
        List<Part> old = new ArrayList<>();
        int covered = increments.size() - Math.min(kept, increments.size());
        for (int i = covered - 1; i >= 0; i--) {
            old.add(new Part(increments.get(i).name(), increments.get(i).number(), Type.HISTORY));
        }
        if (base != null) {
            old.add(new Part(base.name(), base.number(), Type.HISTORY));
        }
        old.addAll(history);
        long number = lastBase + 1;
        return new AofManifest(new Part(fileName + "." + number + ".base." + suffix, number, Type.BASE), List.copyOf(old),
                increments.subList(covered, increments.size()), number, lastIncrement);
    }

    /** The base in a manifest that {@link #rewritten} has created. */
    public Part newBase() {
        return Objects.requireNonNull(base);
    }

    /** Removes the history files, after they were deleted. */
    public AofManifest withoutHistory() {
        return new AofManifest(base, List.of(), increments, lastBase, lastIncrement);
    }

    /** Creates a manifest for the single file that Redis wrote before version 7. */
    public static AofManifest ofSingleFile(String fileName) {
        return new AofManifest(new Part(fileName, 1, Type.BASE), List.of(), List.of(), 1, 0);
    }

    /** Whether there are no files to load. */
    public boolean isEmpty() {
        return base == null && increments.isEmpty();
    }

    /** The files to load, in the order of loading. */
    public List<Part> loaded() {
        List<Part> parts = new ArrayList<>();
        if (base != null) {
            parts.add(base);
        }
        parts.addAll(increments);
        return parts;
    }

    /** The file to which new commands are written, or null. */
    public @Nullable Part current() {
        return increments.isEmpty() ? null : increments.getLast();
    }

    // ---- as a file ----

    /** The content of the manifest file: a comment with the checksum, followed by the lines in the format of Redis. */
    public byte[] toBytes() {
        StringBuilder text = new StringBuilder();
        if (base != null) {
            append(text, base);
        }
        history.forEach(part -> append(text, part));
        increments.forEach(part -> append(text, part));
        return (checkLine(text.toString().split("\n")) + "\n" + text).getBytes(StandardCharsets.UTF_8);
    }

    /** The comment with the checksum of all other lines. Comments are not included in the checksum. */
    private static String checkLine(String... lines) {
        CRC32C sum = new CRC32C();
        for (String line : lines) {
            if (!line.startsWith("#")) {
                sum.update(line.strip().getBytes(StandardCharsets.UTF_8));
            }
        }
        return CHECK + HexFormat.of().toHexDigits((int) sum.getValue());
    }

    private static void append(StringBuilder text, Part part) {
        text.append("file ").append(Words.quoted(part.name())).append(" seq ").append(part.number()).append(" type ")
                .append(part.type().mark).append('\n');
    }

    public static AofManifest read(byte[] content) throws ManifestException {
        if (content.length == 0) {
            throw new ManifestException("Found an empty AOF manifest", 0, "");
        }
        Part base = null;
        List<Part> history = new ArrayList<>();
        List<Part> increments = new ArrayList<>();
        String text = new String(content, StandardCharsets.UTF_8);
        // some editors end lines with a carriage return and no line feed
        String[] lines = (text.indexOf('\n') < 0 ? text.replace('\r', '\n') : text).split("\n", -1);
        if (lines[0].startsWith(CHECK) && !lines[0].strip().equals(checkLine(lines))) {
            throw new ManifestException("The checksum in the first line does not match the others. Remove that line if you have"
                    + " changed them", 1, lines[0]);
        }
        for (int i = 0; i < lines.length; i++) {
            boolean last = i == lines.length - 1;
            if (lines[i].startsWith("#") || (last && lines[i].isEmpty())) {
                continue;
            }
            if (last || lines[i].getBytes(StandardCharsets.UTF_8).length >= LINE_BYTES_MAX) {
                throw new ManifestException("The AOF manifest file contains too long line", i + 1, lines[i]);
            }
            Part part = part(lines[i].strip(), i + 1);
            switch (part.type()) {
                case BASE -> {
                    if (base != null) {
                        throw new ManifestException("Found duplicate base file information", i + 1, lines[i]);
                    }
                    base = part;
                }
                case HISTORY -> history.add(part);
                case INCREMENT -> {
                    if ((!increments.isEmpty() && part.number() <= increments.getLast().number()) || part.number() < 0) {
                        throw new ManifestException("Found a non-monotonic sequence number", i + 1, lines[i]);
                    }
                    increments.add(part);
                }
            }
        }
        if (base == null && history.isEmpty() && increments.isEmpty()) {
            throw new ManifestException("Found an empty AOF manifest", lines.length, lines[lines.length - 1]);
        }
        return new AofManifest(base, List.copyOf(history), List.copyOf(increments),
                Math.max(base == null ? 0 : base.number(), lastOf(history, ".base.")),
                Math.max(increments.isEmpty() ? 0 : increments.getLast().number(), lastOf(history, ".incr.")));
    }

    /** The highest number in the history, so that no new file gets the name of one that will be deleted. */
    private static long lastOf(List<Part> history, String kind) {
        return history.stream().filter(part -> part.name().contains(kind)).mapToLong(Part::number).max().orElse(0);
    }

    private static Part part(String line, int lineNumber) throws ManifestException {
        List<String> words = Words.split(line);
        if (words == null || words.size() < WORDS_MIN || words.size() % 2 != 0) {
            throw new ManifestException("Invalid AOF manifest file format", lineNumber, line);
        }
        String name = "";
        long number = 0;
        char mark = 0;
        for (int i = 0; i < words.size(); i += 2) {
            String value = words.get(i + 1);
            switch (words.get(i).toLowerCase(Locale.ROOT)) {
                case "file" -> {
                    name = value;
                    if (name.contains("/") || name.contains("\\")) {
                        throw new ManifestException("File can't be a path, just a filename", lineNumber, line);
                    }
                }
                case "seq" -> number = value.matches("-?[0-9]{1,18}") ? Long.parseLong(value) : 0;
                case "type" -> mark = value.isEmpty() ? 0 : value.charAt(0);
                default -> {
                    // later versions of Redis may add more pairs, which are ignored
                }
            }
        }
        if (name.isEmpty() || number == 0 || mark == 0) {
            throw new ManifestException("Invalid AOF manifest file format", lineNumber, line);
        }
        for (Type type : Type.values()) {
            if (type.mark == mark) {
                return new Part(name, number, type);
            }
        }
        throw new ManifestException("Unknown AOF file type", lineNumber, line);
    }
}
