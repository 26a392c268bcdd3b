package io.granary;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Rejects words in names, comments and messages for which Redis, Raft and the manual have a usual term. */
class VocabularyTest {

    /**
     * The checked source directories. Not yet covered are the other packages of {@code node}, and the modules {@code resp}, {@code slots},
     * {@code modules}, {@code lua}, {@code persistence}, {@code sources}, {@code tools} and {@code testing}.
     */
    private static final List<String> COVERED = List.of(
            "gossip/src/main/java",
            "node/src/main/java/io/granary/node/client",
            "node/src/main/java/io/granary/node/cluster",
            "node/src/main/java/io/granary/node/dispatch",
            "node/src/main/java/io/granary/node/features/following",
            "node/src/main/java/io/granary/node/replay",
            "node/src/main/java/io/granary/node/replication");

    private static final Map<String, String> USUAL_TERMS = Map.ofEntries(
            Map.entry("adherence", "upstream link"),
            Map.entry("calm", "idle"),
            Map.entry("damaged", "corrupt"),
            Map.entry("figures", "metrics"),
            Map.entry("folder", "directory"),
            Map.entry("folders", "directories"),
            Map.entry("hindrance", "reason"),
            Map.entry("hindrances", "reasons"),
            Map.entry("obstacle", "reason"),
            Map.entry("obstacles", "reasons"),
            Map.entry("patience", "timeout"),
            Map.entry("rehearsal", "warm-up or dry run"),
            Map.entry("room", "capacity, free memory or disk space"),
            Map.entry("whoever", "the name of a role"));

    /** Marks a line with a reply that programs may match. */
    private static final String RELEASED_TEXT = "// released text";

    /** An identifier or word that is no member after a dot, or after the colons of a method reference. */
    private static final Pattern NAME = Pattern.compile("(?<![\\w.#]|::)[A-Za-z]\\w*");
    private static final Pattern WORD = Pattern.compile("[A-Z]?[a-z]+|[A-Z]+(?![a-z])");
    private static final Pattern IMPORT = Pattern.compile("import .*\\.(\\w+);");

    @Test
    void coveredPackagesUseTheUsualTerms() throws IOException {
        Pattern released = releasedClasses();
        List<String> findings = new ArrayList<>();
        for (String directory : COVERED) {
            List<Path> files;
            try (Stream<Path> all = Files.walk(Path.of("..", directory))) {
                files = all.filter(file -> file.toString().endsWith(".java") && !released.matcher(file.toString()).find()).toList();
            }
            assertThat(files).as(directory).isNotEmpty();
            for (Path file : files) {
                findings(Files.readAllLines(file)).forEach(finding -> findings.add(file.getFileName() + ":" + finding));
            }
        }
        assertThat(findings).isEmpty();
    }

    @Test
    void aWordIsFoundInNamesCommentsAndMessages() {
        assertThat(findings(List.of("long PATIENCE_MS;", "Path dataFolder; // a mushroom", "log(\"it is damaged\"); // no room")))
                .containsExactly("1: replace 'patience' with timeout", "2: replace 'folder' with directory",
                        "3: replace 'damaged' with corrupt", "3: replace 'room' with capacity, free memory or disk space");
    }

    @Test
    void aNameIsNotCheckedWhereItIsOnlyUsed() {
        assertThat(findings(List.of("import io.granary.node.aof.AofFigures;", "AofFigures aof = file.figures();", "map(Block::room)")))
                .isEmpty();
    }

    /** Members and imported classes are checked where they are declared, which may be in a package that is not covered. */
    private static List<String> findings(List<String> lines) {
        Set<String> imported = lines.stream().flatMap(line -> IMPORT.matcher(line).results()).map(found -> found.group(1))
                .collect(Collectors.toSet());
        List<String> findings = new ArrayList<>();
        for (int i = 0; i < lines.size(); i++) {
            int number = i + 1;
            String line = lines.get(i).endsWith(RELEASED_TEXT) ? "" : lines.get(i);
            NAME.matcher(line).results().map(MatchResult::group).filter(name -> !imported.contains(name))
                    .flatMap(name -> WORD.matcher(name).results()).map(word -> word.group().toLowerCase(Locale.ROOT))
                    .filter(USUAL_TERMS::containsKey)
                    .forEach(word -> findings.add(number + ": replace '" + word + "' with " + USUAL_TERMS.get(word)));
        }
        return findings;
    }

    /** Matches the files of release 0.1.0, which are exempt. */
    private static Pattern releasedClasses() throws IOException {
        Properties released = new Properties();
        try (Reader reader = Files.newBufferedReader(Path.of("..", ".mvn", "released.properties"))) {
            released.load(reader);
        }
        return Pattern.compile(
                ".java.(?:" + released.getProperty("released.classes") + "|" + released.getProperty("released.checked-classes") + ").java");
    }
}
