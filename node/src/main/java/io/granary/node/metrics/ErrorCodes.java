package io.granary.node.metrics;

import java.util.Set;

/** The codes with which the errors of the server begin. Any other first word may be data: the text of a script, or the name of an index. */
public final class ErrorCodes {

    private static final Set<String> OF_SERVER = Set.of(
            "ASK", "BUSY", "BUSYGROUP", "BUSYKEY", "CLUSTERDOWN", "CROSSSLOT", "DENIED", "ENDED", "ERR", "EXECABORT", "FAILED", "GAP",
            "INPROG", "INVALIDOBJ", "IOERR", "LOADING", "LOST", "MASTERDOWN", "MISCONF", "MOVED", "NOAUTH", "NOCLAIM", "NOGOODSLAVE",
            "NOGROUP", "NOMASTERLINK", "NOPERM", "NOPROTO", "NOQUORUM", "NOREPLICAS", "NOSCRIPT", "NOTBUSY", "OOM", "READONLY", "REDIRECT",
            "REFUSED", "SOURCE", "TRYAGAIN", "UNBLOCKED", "UNCONFIRMED", "UNKILLABLE", "UNKNOWNINDEX", "WRONGPASS", "WRONGTYPE");

    private ErrorCodes() {}

    public static boolean isOfServer(String firstWord) {
        return OF_SERVER.contains(firstWord);
    }
}
