package io.daybook.sim;

/**
 * One process of a node, from its start until it is killed or crashes. Loops, connections and open files belong to a
 * process, and stop working when it ends.
 */
final class SimProcess {
    private final SimNode node;
    private final int number;
    private boolean alive = true;

    SimProcess(SimNode node, int number) {
        this.node = node;
        this.number = number;
    }

    boolean alive() {
        return alive;
    }

    void end() {
        alive = false;
    }

    SimNode node() {
        return node;
    }

    int number() {
        return number;
    }
}
