package io.daybook.migrate.copy;

import io.daybook.migrate.source.SourceNamespace;
import io.daybook.namespace.Namespace;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * What the copies of all logs share. The callbacks are called on the worker threads.
 *
 * @param prefix the text that precedes a log's name in the name of its stream
 * @param progress receives the number of records after each step of a copy or a comparison
 * @param messages receives warnings and failures when they occur
 */
public record CopyContext(
        SourceNamespace source, Namespace target, String prefix, LongConsumer progress, Consumer<String> messages) {}
