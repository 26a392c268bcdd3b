package io.granary.node.features.following.link;

import io.granary.node.features.following.StepException;
import io.granary.node.features.following.StepRefusal;
import io.granary.node.network.ByteConnection;
import io.granary.node.network.Login;
import io.granary.resp.RequestEncoder;
import java.io.IOException;

/**
 * How the runner begins a connection to an owner of slots.
 *
 * @param link the name of the link
 * @param copyNumber the number of the copy
 */
record Greeting(Login login, String link, long copyNumber) {

    private static final int LINE_BYTES_MAX = 4096;

    /** Logs in, and begins to send steps. */
    void exchange(ByteConnection owner) throws IOException {
        if (!login.isEmpty()) {
            owner.send(login.request());
            String answer = owner.line(LINE_BYTES_MAX);
            if (answer.startsWith("-") && !Login.isHarmless(answer)) {
                throw new StepException(new StepRefusal.Later(answer.substring(1)));
            }
        }
        owner.send(RequestEncoder.encode("CLUSTER", "FOLLOWED", "BEGIN", link, Long.toString(copyNumber)));
        String answer = owner.line(LINE_BYTES_MAX);
        if (!answer.startsWith("+")) {
            throw new StepException(StepRefusal.of(answer.substring(1)));
        }
    }
}
