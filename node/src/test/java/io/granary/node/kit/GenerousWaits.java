package io.granary.node.kit;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Sets how long tests wait for an expected event, and how often they look for it. The limit is so high that tests do not fail just because
 * the machine is busy.
 */
public final class GenerousWaits implements BeforeAllCallback {

    private static final Duration LONGEST = Duration.ofSeconds(30);
    private static final Duration INTERVAL = Duration.ofMillis(10);

    @Override
    public void beforeAll(ExtensionContext context) {
        Awaitility.setDefaultTimeout(LONGEST);
        Awaitility.setDefaultPollInterval(INTERVAL);
    }
}
