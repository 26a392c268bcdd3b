package io.granary.tools.backup;

import java.io.IOException;

/** A failure of this machine, such as a full disk. Another attempt would fail as well. */
public final class DiskFailure extends IOException {

    private static final long serialVersionUID = 1;

    public interface DiskTask {
        void run() throws IOException;
    }

    public interface DiskQuestion<T> {
        T ask() throws IOException;
    }

    private final IOException disk;

    public DiskFailure(IOException disk) {
        super(disk);
        this.disk = disk;
    }

    /** Runs a task that uses only the disk, so each of its I/O errors is a failure of the disk. */
    public static void onDisk(DiskTask task) throws DiskFailure {
        try {
            task.run();
        } catch (IOException reason) {
            throw new DiskFailure(reason);
        }
    }

    /** As {@link #onDisk}, for a task with a result. */
    public static <T> T fromDisk(DiskQuestion<T> question) throws DiskFailure {
        try {
            return question.ask();
        } catch (IOException reason) {
            throw new DiskFailure(reason);
        }
    }

    /** The failure as the disk has reported it. */
    public IOException disk() {
        return disk;
    }
}
