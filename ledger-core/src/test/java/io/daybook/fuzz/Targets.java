package io.daybook.fuzz;

import java.util.List;

/**
 * The fuzz targets of one module. An implementation must be public and have a no-argument constructor, because
 * coverage-guided runs instantiate it by name.
 */
public interface Targets {

    /** Returns the targets, whose names must be unique. */
    List<Target> all();
}
