package io.granary.tools.trial;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/** Waits for real processes, where each poll opens connections or starts a program. */
public final class Polls {

    private static final long STEP_MS = 20;
    private static final long PAUSE_MS_MAX = 200;

    private Polls() {}

    /** As {@code await()}, with pauses that grow. Only for a condition that stays true. */
    public static ConditionFactory awaitCalmly() {
        return Awaitility.await().pollInterval((polls, _) -> Duration.ofMillis(Math.clamp(polls * STEP_MS, STEP_MS, PAUSE_MS_MAX)));
    }
}
