package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.suite.Programs;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the package's maintainer scripts with Debian's real helpers, in a sandbox whose systemctl only records its
 * arguments.
 */
@Tag("deploy")
class DebianScriptsTest {
    @TempDir
    Path directory;

    private Tool sandbox;

    @BeforeEach
    void createSandbox() throws Exception {
        Programs.require(Programs.installed("deb-systemd-invoke") != null, "deb-systemd-invoke is not installed");
        Files.createDirectory(directory.resolve("bin"));
        Files.createFile(directory.resolve("calls"));
        program("systemctl", "echo \"$*\" >>/work/calls");
        program("getent", "true");
        program("daybook", "true");
        sandbox = Tool.of(Programs.fetched("bwrap", "bubblewrap"), "--unshare-all", "--dev", "/dev");
        for (String system : List.of("/bin", "/lib", "/lib64", "/usr/bin", "/usr/lib", "/usr/share/perl")) {
            sandbox = sandbox.with("--ro-bind-try", system, system);
        }
        sandbox = sandbox.with("--bind", directory.toString(), "/work", "--dir", "/run/systemd/system")
                .with("--ro-bind", "../deploy/debian", "/scripts", "--ro-bind", "../deploy/systemd", "/units")
                .with("--symlink", "/work/bin", "/usr/sbin", "--symlink", "/work/bin", "/usr/share/daybook/bin")
                .with("--setenv", "PATH", "/work/bin:/usr/bin:/bin", "--setenv", "DPKG_MAINTSCRIPT_PACKAGE", "daybook")
                .with("sh", "-ec");
    }

    private void program(String name, String script) throws Exception {
        Path file = Files.writeString(directory.resolve("bin").resolve(name), "#!/bin/sh\n" + script + "\n");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
    }

    /** Returns the calls of systemctl that change a service. */
    private List<String> run(String script) throws Exception {
        sandbox.run(script).succeeded();
        return Files.readAllLines(directory.resolve("calls")).stream()
                .filter(call -> !call.endsWith("daemon-reload"))
                .toList();
    }

    @Test
    void startsNothingAtTheFirstInstallation() throws Exception {
        assertThat(run("sh /scripts/postinst configure")).isEmpty();
    }

    @Test
    void restartsRunningServicesInAnUpgradeAndStopsThemInARemoval() throws Exception {
        assertThat(run("sh /scripts/postinst configure 0.1.0; sh /scripts/prerm remove"))
                .containsExactly(
                        "try-restart daybook-zookeeper.service",
                        "try-restart daybook-bookie.service",
                        "try-restart daybook-janitor.service",
                        "try-restart daybook-proxy.service",
                        "stop daybook-proxy.service",
                        "stop daybook-janitor.service",
                        "stop daybook-bookie.service",
                        "stop daybook-zookeeper.service");
    }

    @Test
    void obeysPolicyRcD() throws Exception {
        program("policy-rc.d", "exit 101");

        assertThat(run("sh /scripts/postinst configure 0.1.0; sh /scripts/prerm remove; sh /scripts/postrm remove"))
                .isEmpty();
    }

    @Test
    void removesTheLinksOfEnabledServicesInAPurge() throws Exception {
        run("""
                mkdir -p /etc/systemd/system/daybook-bookie.service.wants && cd /etc/systemd/system && cp /units/* .
                sh /scripts/postinst configure
                ln -s ../daybook-janitor.service daybook-bookie.service.wants/
                rm *.service
                sh /scripts/postrm purge
                test ! -h daybook-bookie.service.wants/daybook-janitor.service
                """);
    }
}
