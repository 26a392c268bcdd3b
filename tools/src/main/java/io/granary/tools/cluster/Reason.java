package io.granary.tools.cluster;

import java.net.UnknownHostException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;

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
            case NotDirectoryException file -> file.getFile() + ": not a directory";
            case DirectoryNotEmptyException folder -> folder.getFile() + ": directory not empty";
            case UnknownHostException host -> "unknown host " + host.getMessage();
            default -> failure.getMessage() == null ? failure.getClass().getSimpleName() : failure.getMessage();
        };
    }
}
