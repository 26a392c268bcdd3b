package io.granary.node.config;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;

/**
 * The bytes of a configuration: files, the standard input, and the lines that the image's entry point puts into the environment.
 *
 * <p>The standard input and pipes can be read only once, but the launcher may read a {@link ConfigExcerpt} before the node starts. It then
 * passes {@link #consumed} on in the environment. The node asks for the same streams in the same order, and gets them from there.
 */
public final class ConfigInput {

    /** The variable with lines that the configuration file overrides. */
    static final String LINES_BEFORE = "GRANARY_LINES_BEFORE";
    /** The variable with lines that only the arguments override. */
    static final String LINES_AFTER = "GRANARY_LINES_AFTER";
    /** The variable with the default of {@code rehearsal}, for programs that start many nodes, also of older releases. */
    static final String REHEARSAL = "GRANARY_REHEARSAL";

    /** The variable with which the entry point demands a password, unless the operator's own lines set {@code protected-mode}. */
    static final String NEEDS_PASSWORD = "GRANARY_NEEDS_PASSWORD";

    private static final String CONSUMED = "GRANARY_CONSUMED_INPUT";

    private final InputStream standardInput;
    private final Map<String, String> environment;
    private final Deque<String> passedOn;
    private final List<byte[]> consumed = new ArrayList<>();

    public ConfigInput(InputStream standardInput, Map<String, String> environment) {
        this.standardInput = standardInput;
        this.environment = environment;
        String streams = environment.getOrDefault(CONSUMED, "");
        passedOn = new ArrayDeque<>(streams.isEmpty() ? List.of() : List.of(streams.split(",")));
    }

    byte[] variable(String name) {
        return environment.getOrDefault(name, "").getBytes(StandardCharsets.UTF_8);
    }

    byte[] standardInput() throws IOException {
        return passedOn.isEmpty() ? keep(standardInput.readAllBytes()) : nextPassedOn();
    }

    byte[] file(Path file) throws IOException {
        // /dev/stdin may be a regular file for the launcher, but a daemon does not inherit it
        if (Files.isRegularFile(file) && !file.startsWith("/dev/stdin")) {
            return Files.readAllBytes(file);
        }
        return passedOn.isEmpty() ? keep(Files.readAllBytes(file)) : nextPassedOn();
    }

    private byte[] keep(byte[] stream) {
        consumed.add(stream);
        return stream;
    }

    private byte[] nextPassedOn() throws IOException {
        try (InputStream stream = new InflaterInputStream(new ByteArrayInputStream(Base64.getDecoder().decode(passedOn.remove())))) {
            return stream.readAllBytes();
        }
    }

    /** The streams that were read, as one word. They are compressed, because a redis.conf with its comments would not fit a variable. */
    public String consumed() throws IOException {
        StringJoiner word = new StringJoiner(",");
        for (byte[] stream : consumed) {
            ByteArrayOutputStream compressed = new ByteArrayOutputStream();
            try (OutputStream out = new DeflaterOutputStream(compressed)) {
                out.write(stream);
            }
            word.add(Base64.getEncoder().encodeToString(compressed.toByteArray()));
        }
        return word.toString();
    }
}
