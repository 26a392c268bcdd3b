package io.granary.tools.trial;

import io.granary.tools.client.Address;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A real job framework with the settings of the manual. Its worker appends the number of each job that it has run to the file
 * {@code finished}. Its producer reads lines of job numbers, and answers each line with the numbers that were accepted. An empty line
 * asks it to requeue the jobs that the framework itself would only requeue after minutes.
 */
enum JobFramework {
    SIDEKIQ(".rb", 25),
    CELERY(".py", 4),
    BULLMQ(".js", 4);

    private static final Path REPOSITORY = Path.of(System.getProperty("granary.dist"), "../..").toAbsolutePath().normalize();
    private static final String PYTHON = REPOSITORY.resolve("target/celery/bin/python").toString();
    private static final Pattern SENTINEL = Pattern.compile("node(\\d)(\\D+)26379");

    private final String extension;
    private final int concurrency;

    JobFramework(String extension, int concurrency) {
        this.extension = extension;
        this.concurrency = concurrency;
    }

    /** How many jobs the worker runs at once. A job takes 100 ms on average. */
    int concurrency() {
        return concurrency;
    }

    /** Writes the program and its settings to a new directory. */
    void install(Path directory, WatchedServer server) throws IOException {
        String name = name().toLowerCase(Locale.ROOT);
        Matcher block = Pattern.compile("(?s)<!-- worker: " + name + " -->\n```\\w+\n(.*?)```")
                .matcher(Files.readString(REPOSITORY.resolve("docs/operating/workers.md")));
        TrialCluster.require(block.find(), "the manual has no settings for " + name);
        Files.createDirectories(directory);
        Files.writeString(directory.resolve("settings" + extension), SENTINEL.matcher(block.group(1))
                .replaceAll(node -> "127.0.0.1$2" + server.sentinel(Integer.parseInt(node.group(1)) - 1).port()));
        Files.copy(REPOSITORY.resolve("tools/src/test/resources/workers/" + name + extension), directory.resolve("jobs" + extension));
    }

    /** Replaces the Sentinels in the installed settings by one address. */
    void connectTo(Address entrance, Path directory) throws IOException {
        Path file = directory.resolve("settings" + extension);
        String manual = Files.readString(file);
        String changed = switch (this) {
            case SIDEKIQ -> manual.replace("//mymaster", "//" + entrance).replaceAll(" *sentinels: .*\n", "");
            case CELERY -> manual.replaceAll("sentinel://[^\"]*", "redis://" + entrance);
            case BULLMQ -> "const connection = { host: \"%s\", port: %d };%n".formatted(entrance.host(), entrance.port());
        };
        TrialCluster.require(changed.contains(Integer.toString(entrance.port())), "the settings of " + this + " name no Sentinels");
        Files.writeString(file, changed);
    }

    ProcessBuilder worker(Path directory) {
        return process(directory, switch (this) {
            case SIDEKIQ -> List.of("sidekiq", "-r", "./jobs.rb", "-c");
            case CELERY -> List.of(PYTHON, "-m", "celery", "-A", "jobs", "worker", "-c");
            case BULLMQ -> List.of("node", "jobs.js", "worker");
        }, Integer.toString(concurrency));
    }

    ProcessBuilder producer(Path directory) {
        return process(directory, List.of(switch (this) {
            case SIDEKIQ -> "ruby";
            case CELERY -> PYTHON;
            case BULLMQ -> "node";
        }), "jobs" + extension);
    }

    private static ProcessBuilder process(Path directory, List<String> words, String lastWord) {
        ProcessBuilder process = new ProcessBuilder(new ArrayList<>(words)).directory(directory.toFile());
        process.command().add(lastWord);
        process.environment().put("NODE_PATH", REPOSITORY.resolve("target/bullmq/node_modules").toString());
        return process;
    }
}
