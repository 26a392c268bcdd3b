package io.granary.node;

/** Gives a simulated node the state of a JIT warm-up, which only real processes have. */
public final class WarmUpState {

    private WarmUpState() {}

    public static void set(Node node, boolean on) {
        node.base().condition().warmingUpWhile(() -> on);
    }
}
