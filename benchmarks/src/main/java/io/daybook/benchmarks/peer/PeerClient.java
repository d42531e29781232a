package io.daybook.benchmarks.peer;

import io.daybook.base.time.SystemClock;
import io.daybook.benchmarks.load.CatchUpLoad;
import io.daybook.benchmarks.load.LoadResult;
import io.daybook.benchmarks.load.LoadRun;
import io.daybook.benchmarks.load.PageCache;
import io.daybook.benchmarks.load.ProgressMonitor;
import io.daybook.benchmarks.load.Servers;
import io.daybook.benchmarks.load.SteadyWriteLoad;
import io.daybook.benchmarks.load.Workload;
import io.daybook.benchmarks.load.WriteLoad;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** The main class of a peer's client process. It runs one workload, and writes a {@link PeerResult}. */
public final class PeerClient {
    private static final long SEED = 1;

    private PeerClient() {}

    /**
     * Runs the client. If it fails, the last line of standard error gives the cause.
     *
     * @param args the name of a {@link PeerTarget} class, the result file, and the arguments of a {@link PeerTask}
     */
    public static void main(String[] args) {
        int status = 0;
        try {
            run(args[0], Path.of(args[1]), PeerTask.parse(List.of(args).subList(2, args.length)));
        } catch (Throwable failure) {
            failure.printStackTrace();
            Throwable cause = failure;
            while (cause.getCause() != null) {
                cause = cause.getCause();
            }
            System.err.println(cause.toString().replace('\n', ' '));
            status = 1;
        }
        // The peers' clients have non-daemon threads and shutdown hooks.
        Runtime.getRuntime().halt(status);
    }

    private static void run(String targetClass, Path resultFile, PeerTask task)
            throws ReflectiveOperationException, IOException {
        PeerTarget target = Class.forName(targetClass)
                .asSubclass(PeerTarget.class)
                .getConstructor(PeerTask.class)
                .newInstance(task);
        LoadRun run = new LoadRun(
                target, Servers.of(task.serverPids()), task.plan(), ProgressMonitor.NONE, SystemClock.INSTANCE, SEED);
        LoadResult result = workload(task).run(run);
        Files.write(resultFile, new PeerResult(result.figures(), result.problem()).lines());
    }

    private static Workload workload(PeerTask task) {
        PeerTask.Backlog backlog = task.backlog();
        if (backlog == null) {
            return task.steady() ? new SteadyWriteLoad(task.verifiedBytes()) : new WriteLoad(task.verifiedBytes());
        }
        return new CatchUpLoad(
                backlog.cache() == CatchUpLoad.Cache.COLD ? new PageCache(backlog.directory())::evict : null,
                task.steady());
    }
}
