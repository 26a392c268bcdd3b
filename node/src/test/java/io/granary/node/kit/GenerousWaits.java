package io.granary.node.kit;

import io.granary.slots.kit.Timeouts;
import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Sets the timeout and the poll interval of {@code await()}. JUnit applies it to all tests of this module and of the modules above. */
public final class GenerousWaits implements BeforeAllCallback {

    private static final Duration INTERVAL = Duration.ofMillis(10);

    @Override
    public void beforeAll(ExtensionContext context) {
        Awaitility.setDefaultTimeout(Timeouts.TIMEOUT);
        Awaitility.setDefaultPollInterval(INTERVAL);
    }
}
