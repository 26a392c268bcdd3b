package io.granary.node.system;

import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/** Generates names of 40 random hexadecimal digits, for run IDs, replication IDs and secrets. Any thread may call it. */
public final class RandomNames implements Supplier<String> {

    private static final int DIGITS = 40;

    private final RandomGenerator random;

    public RandomNames(RandomGenerator random) {
        this.random = random;
    }

    @Override
    public synchronized String get() {
        StringBuilder digits = new StringBuilder(DIGITS);
        while (digits.length() < DIGITS) {
            digits.append(Character.forDigit(random.nextInt(16), 16));
        }
        return digits.toString();
    }
}
