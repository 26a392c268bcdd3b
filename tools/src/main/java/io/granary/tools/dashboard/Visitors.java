package io.granary.tools.dashboard;

import com.sun.net.httpserver.Headers;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Decides which requests the dashboard answers: those with its token, and no request that a page of another origin makes. The
 * token stands behind the # of the address, so browsers send it to no server, and the page adds it to its own requests.
 */
final class Visitors {

    private static final int RANDOM_BYTES = 18;
    private static final String SCHEME = "Bearer ";
    /** Tells the page that it has an invitation, and no token. */
    private static final String INVITATION = "once-";

    private final String token = random();
    private final AtomicReference<@Nullable String> invitation = new AtomicReference<>();

    private static String random() {
        byte[] random = new byte[RANDOM_BYTES];
        new SecureRandom().nextBytes(random);
        return Base64.getUrlEncoder().withoutPadding().encodeToString(random);
    }

    String token() {
        return token;
    }

    /** A new invitation, with which one visitor gets the token. */
    String invitation() {
        String next = INVITATION + random();
        invitation.set(next);
        return next;
    }

    /** The token, if the invitation is the last one and has not been used; otherwise an empty text. */
    String enter(String given) {
        String last = invitation.get();
        return last != null && isSame(last, given) && invitation.compareAndSet(last, null) ? token : "";
    }

    /** The HTTP status of a refusal, or 0 if the visitor is welcome. */
    int refusal(Headers headers) {
        if (isFromElsewhere(headers)) {
            return 403;
        }
        String given = headers.getFirst("Authorization");
        return given != null && given.startsWith(SCHEME) && isSame(token, given.substring(SCHEME.length())) ? 0 : 401;
    }

    private static boolean isFromElsewhere(Headers headers) {
        String site = headers.getFirst("Sec-Fetch-Site");
        String origin = headers.getFirst("Origin");
        return (origin != null && !origin.equals("http://" + headers.getFirst("Host")))
                || (site != null && !site.equals("same-origin") && !site.equals("none"));
    }

    /** Takes the same time for every wrong text. */
    private static boolean isSame(String secret, String given) {
        return MessageDigest.isEqual(given.getBytes(StandardCharsets.UTF_8), secret.getBytes(StandardCharsets.UTF_8));
    }
}
