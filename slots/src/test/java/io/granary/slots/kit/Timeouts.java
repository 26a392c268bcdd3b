package io.granary.slots.kit;

import java.time.Duration;

/**
 * The timeout for every wait that only guards against a hang. It is so long that a busy machine fails no test, and
 * {@code -Dgranary.wait-seconds} sets another one. A bound that a test asserts belongs to that test.
 */
public final class Timeouts {

    public static final Duration TIMEOUT = Duration.ofSeconds(Integer.getInteger("granary.wait-seconds", 120));
    public static final int TIMEOUT_MS = Math.toIntExact(TIMEOUT.toMillis());

    private Timeouts() {}
}
