package io.daybook.cli;

import io.daybook.namespace.Daybook;
import io.daybook.proxy.RunningProxies;
import io.daybook.proxy.server.ProxyConfig;

/** The training run for the class archive of tests. Unlike the launcher's, it also loads a proxy and its client. */
public final class WarmupWithProxy {
    private WarmupWithProxy() {}

    public static void main(String[] args) throws Exception {
        try (RunningProxies proxies = new RunningProxies();
                Daybook daybook =
                        Daybook.connect(proxies.start(ProxyConfig.DEFAULT).replace("http:", "daybook:"))) {
            daybook.createIfMissing("warmup");
        }
        ClassArchiveWarmup.main(args);
    }
}
