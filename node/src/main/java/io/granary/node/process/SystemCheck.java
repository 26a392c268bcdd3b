package io.granary.node.process;

import io.granary.node.config.OpenFiles;
import io.granary.node.system.Machine;
import java.io.PrintStream;
import java.nio.file.Path;

/** Checks the machine for settings that can slow a node down or stop it: {@code --check-system}. */
final class SystemCheck {
    private static final Path CLOCK = Path.of("/sys/devices/system/clocksource/clocksource0/current_clocksource");
    private static final long FILES = OpenFiles.needed(10_000);

    private SystemCheck() { }

    /** Prints a line for each check; returns whether all passed. */
    static boolean run(PrintStream out) {
        boolean clock = report(out, "slow-clocksource", slowClock());
        boolean files = report(out, "open-files", fewFiles());
        return clock && files;
    }

    private static boolean report(PrintStream out, String check, String warning) {
        out.print("[" + check + "]..." + (warning == null ? "OK\n" : "WARNING:\n" + warning + "\n"));
        return warning == null;
    }

    private static String slowClock() {
        String clock = Machine.read(CLOCK).strip();
        return switch (clock) {
            case "hpet", "acpi_pm", "jiffies", "refined-jiffies" -> "The clock source '" + clock + "' is slow to read, and "
                    + "every command reads it. If the processor has a reliable one, choose it: 'tsc' on x86.";
            default -> null;
        };
    }

    private static String fewFiles() {
        return OpenFiles.limit() >= FILES ? null
                : "A process may open only " + OpenFiles.limit() + " files: fewer than the " + FILES
                        + " that a node with the default maxclients may need. Raise 'ulimit -n'.";
    }
}
