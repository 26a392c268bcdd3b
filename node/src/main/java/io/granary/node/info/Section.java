package io.granary.node.info;

import java.util.function.Consumer;

/** A section of INFO that is too short for a class of its own. */
public record Section(String heading, Shown shown, Consumer<InfoWriter> lines) implements InfoSection {

    /** When INFO shows a section. */
    public enum Shown {
        BY_DEFAULT,
        /** For {@code all}, {@code everything} and its name. */
        WITH_ALL,
        BY_NAME
    }

    @Override
    public boolean shownByDefault() {
        return shown == Shown.BY_DEFAULT;
    }

    @Override
    public boolean shownWithAll() {
        return shown != Shown.BY_NAME;
    }

    @Override
    public void write(InfoWriter out) {
        lines.accept(out);
    }
}
