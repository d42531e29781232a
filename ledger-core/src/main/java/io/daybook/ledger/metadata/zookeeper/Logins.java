package io.daybook.ledger.metadata.zookeeper;

import io.daybook.base.config.Secret;
import io.daybook.base.error.FileReason;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.NoSuchAlgorithmException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;
import org.apache.zookeeper.ZooDefs.Perms;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.data.Id;
import org.apache.zookeeper.server.auth.DigestAuthenticationProvider;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The passwords with which a client logs in for ZooKeeper's {@code digest} ACLs. When the credentials file changes, the
 * client keeps the previous password as well, so a file that is replaced too early does not lock it out.
 *
 * <p>Thread safety: the methods that change the passwords run on the session's loop. The others run on any thread.
 */
final class Logins {
    static final String SCHEME = "digest";

    private static final Logger LOG = LoggerFactory.getLogger(Logins.class);
    private static final Pattern LOGIN = Pattern.compile("[^:\\s]+:\\S+");
    private static final String BYTE_ORDER_MARK = "\uFEFF";
    private static final int KEPT_MAX = 4;

    private final @Nullable Path file;
    private final List<Secret> all = new CopyOnWriteArrayList<>();
    private volatile @Nullable Secret current;
    private boolean unreadable;

    /** @param file the credentials file, or null for a client without a password */
    Logins(@Nullable Path file) throws IOException {
        this.file = file;
        if (file != null) {
            Secret login = read(file);
            current = login;
            all.add(login);
        }
    }

    /**
     * Reads a credentials file. The result keeps a UTF-8 byte-order mark, because earlier versions took it for a part of
     * the user name, and the ACLs that they have set list that name.
     */
    static Secret read(Path file) throws IOException {
        Secret login = Secret.in(file);
        if (!LOGIN.matcher(login.reveal()).matches()) {
            throw new FileSystemException(
                    file.toString(), null, "it must contain one line with a user, a colon and a password");
        }
        boolean marked = new String(Files.readAllBytes(file), StandardCharsets.UTF_8).startsWith(BYTE_ORDER_MARK);
        return marked ? Secret.of(BYTE_ORDER_MARK + login.reveal()) : login;
    }

    /** Returns the texts that {@code login} stands for: without a byte-order mark, and with it if it has one. */
    private static List<String> spellings(Secret login) {
        String text = login.reveal();
        return text.startsWith(BYTE_ORDER_MARK) ? List.of(text.substring(1), text) : List.of(text);
    }

    /** Returns whether the user name in {@code entry} starts with a byte-order mark. New ACLs omit such entries. */
    static boolean hasByteOrderMark(ACL entry) {
        return entry.getId().getId().startsWith(BYTE_ORDER_MARK);
    }

    /** Returns the entry of {@code acl} that gives {@code login} all permissions, or a new entry if there is none. */
    static ACL entryIn(List<ACL> acl, Secret login) {
        return spellings(login).stream()
                .map(text -> new ACL(Perms.ALL, identity(text)))
                .filter(acl::contains)
                .findFirst()
                .orElseGet(() -> new ACL(Perms.ALL, identity(login)));
    }

    /** Returns the identity under which ACLs list {@code login}: the user, and a hash of the password. */
    static Id identity(Secret login) {
        return identity(spellings(login).get(0));
    }

    private static Id identity(String login) {
        try {
            return new Id(SCHEME, DigestAuthenticationProvider.generateDigest(login));
        } catch (NoSuchAlgorithmException missing) {
            throw new IllegalStateException("this JVM lacks the hash algorithm of ZooKeeper's passwords", missing);
        }
    }

    /** Returns the last valid content of the file, or null if there is no file. */
    @Nullable
    Secret current() {
        return current;
    }

    /** Logs a new handle in with all passwords. */
    void logIn(ZooKeeper handle) {
        all.forEach(login -> logIn(handle, login));
    }

    /** Adds a password, and logs {@code handles} in with it. */
    void add(Secret login, List<? extends ZooKeeper> handles) {
        if (!all.remove(login)) {
            handles.forEach(handle -> logIn(handle, login));
        }
        all.add(login);
        if (all.size() > KEPT_MAX) {
            all.remove(0);
        }
    }

    /** Reads the file again. If it has a new password, logs {@code handles} in with it. */
    void reload(List<? extends ZooKeeper> handles) {
        if (file == null) {
            return;
        }
        try {
            Secret login = read(file);
            unreadable = false;
            if (!Objects.equals(login, current)) {
                add(login, handles);
                current = login;
                LOG.info("now using the new ZooKeeper password in {}", file);
            }
        } catch (IOException failure) {
            if (!unreadable) {
                LOG.warn("the previous ZooKeeper password stays in use; cannot use {}", FileReason.of(failure));
            }
            unreadable = true;
        }
    }

    private static void logIn(ZooKeeper handle, Secret login) {
        spellings(login).forEach(text -> handle.addAuthInfo(SCHEME, text.getBytes(StandardCharsets.UTF_8)));
    }
}
