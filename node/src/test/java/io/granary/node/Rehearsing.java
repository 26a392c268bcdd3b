package io.granary.node;

/** Gives a simulated node the state of a rehearsal, which only real processes have. */
public final class Rehearsing {

    private Rehearsing() {}

    public static void set(Node node, boolean on) {
        node.base().condition().rehearsingWhile(() -> on);
    }
}
