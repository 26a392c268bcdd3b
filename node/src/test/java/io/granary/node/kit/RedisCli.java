package io.granary.node.kit;

import static io.granary.slots.kit.Timeouts.TIMEOUT;

import io.granary.slots.tier.Programs;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** The real redis-cli. */
public final class RedisCli {

    private RedisCli() {}

    /** Runs redis-cli and returns its output without colours. */
    public static String run(String... arguments) {
        try {
            List<String> command = new ArrayList<>(List.of(arguments));
            command.addFirst(Programs.find("redis-cli").toString());
            Process cli = new ProcessBuilder(command).redirectErrorStream(true).start();
            cli.getOutputStream().close();
            byte[] output = cli.getInputStream().readAllBytes();
            if (!cli.waitFor(TIMEOUT)) {
                cli.destroyForcibly();
                throw new IllegalStateException("redis-cli does not end: " + command);
            }
            return new String(output, StandardCharsets.UTF_8).replaceAll("\u001b\\[[0-9;]*m", "");
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted");
        }
    }
}
