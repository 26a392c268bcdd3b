package io.granary.tools.cluster;

import java.net.UnknownHostException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;

/**
 * The reason of an I/O error as a line for the operator. The message of some exceptions only names the file or host, and not
 * the error.
 */
public final class Reason {

    private Reason() {}

    public static String of(Exception failure) {
        return switch (failure) {
            case NoSuchFileException missing -> missing.getFile() + ": no such file or directory";
            case AccessDeniedException refused -> refused.getFile() + ": permission denied";
            case FileAlreadyExistsException other -> other.getFile() + ": is there already, and something else";
            case UnknownHostException host -> "unknown host " + host.getMessage();
            default -> failure.getMessage() == null ? failure.getClass().getSimpleName() : failure.getMessage();
        };
    }
}
