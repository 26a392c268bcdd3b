package io.granary.node.network;

/** What the error of another node means. The receiver of the reply reads its text once, and other parts decide on this value. */
public enum PeerRefusal {

    /** The other node does not know the user, or has another password for it. */
    WRONG_PASSWORD,
    /** The other node needs a login, gives the user too few rights, or is in protected mode. */
    NO_ACCESS,
    /** The primary refuses a full sync, because the replica has the only copy of some writes. */
    LATER_WRITES,
    /** Any other error, or a failure without a reply. */
    OTHER;

    /** The reply that stands for {@link #LATER_WRITES}. Replicas of the previous release look for this text, too. */
    public static final String LATER_WRITES_ERROR = "NOMASTERLINK This master lacks writes that the replica has";

    /** @param error the text of an error reply, with its code and without the minus sign */
    public static PeerRefusal of(String error) {
        return switch (error.split(" ", 2)[0]) {
            case "WRONGPASS" -> WRONG_PASSWORD;
            case "NOAUTH", "NOPERM", "DENIED" -> NO_ACCESS;
            default -> error.equals(LATER_WRITES_ERROR) ? LATER_WRITES : OTHER;
        };
    }

    public boolean concernsLogin() {
        return this == WRONG_PASSWORD || this == NO_ACCESS;
    }
}
