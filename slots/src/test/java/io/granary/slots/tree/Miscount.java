package io.granary.slots.tree;

/** Damages a large value for the tests of other packages. */
public final class Miscount {

    private Miscount() {}

    /** Lets the head count an element that no leaf has. */
    public static void addElement(ValueHead value) {
        value.elements(value.elements() + 1);
    }
}
