package dev.multipaxos.storage.crypto;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.EncryptionStatus;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.StorageKeys;
import dev.multipaxos.storage.io.StorageErrors;
import dev.multipaxos.storage.io.StorageErrors.KeysUnread;
import dev.multipaxos.util.OneLineLog;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.crypto.Mac;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * The encryption keys that a {@code FileStorage} uses during one run, that is, from the time it is opened until it is
 * closed.
 *
 * <p>Data is never encrypted directly with a key that the application supplies. Each file has its own key, which is
 * derived from the application's key and 32 random bytes in the file's header. Only the process that created a file
 * encrypts with that file's key. Nonces are therefore unique as long as a run encrypts each position in a file only
 * once. Neither a crash nor starting a node on a copy of the directory can cause a nonce to be reused
 * (docs/decisions/0042-each-file-has-a-key-of-its-own.md).
 *
 * <p>Thread-safe.
 */
public final class Keyring {
    private static final OneLineLog LOG = OneLineLog.of(Keyring.class);

    /** The size of an AES-256 key. */
    static final int KEY_BYTES = 32;

    /** A keyring without keys. */
    public static final Keyring NONE = new Keyring(null, "", Runnable::run);

    private static final byte FOR_CONTENT = 1;
    private static final byte FOR_PROOF = 2;
    private static final byte[] NO_SALT = {};

    private static final long FILE_POLL_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long SERVICE_POLL_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long RESPONSE_NANOS_MAX = TimeUnit.SECONDS.toNanos(30);

    private final @Nullable StorageKeys source;
    private final boolean required;
    private final String path;
    private final Executor background;
    private final AtomicBoolean reloadingInBackground =
            new AtomicBoolean(); // Whether a background reload is in progress.
    private final Map<String, SecretKey> known = new ConcurrentHashMap<>(); // Keyed by id.
    private final FileKeys files;
    private final Object reloading = new Object();
    private volatile long lastReloadNanos = System.nanoTime();
    private volatile String problem = ""; // Why the last reload failed.
    private volatile @Nullable String current; // The id of the key for new files; null if they are not encrypted.
    private volatile @Nullable Encryption segment; // The encryption parameters of the newest segment.

    /**
     * Creates a keyring that has not loaded any key yet.
     *
     * @param source supplies the keys; null disables encryption
     * @param required whether files without encryption are refused
     * @param path the directory, for messages
     * @param background runs the calls to the application's code, which may block indefinitely
     */
    public Keyring(@Nullable StorageKeys source, boolean required, String path, Executor background) {
        this.source = source;
        this.required = required;
        this.files = new FileKeys(source != null);
        this.path = path;
        this.background = background;
    }

    /** Creates a keyring that accepts files without encryption. */
    public Keyring(@Nullable StorageKeys source, String path, Executor background) {
        this(source, false, path, background);
    }

    /** {@return whether files without encryption are refused} */
    public boolean isRequired() {
        return required;
    }

    /** {@return whether new files may be encrypted} */
    public boolean isUsed() {
        return source != null;
    }

    /**
     * Loads the key for new files. At startup this happens before any file is modified, so a failure leaves the files
     * unchanged.
     */
    public void choose() throws StorageException {
        current = source == null ? null : loadCurrent(source);
    }

    private @Nullable String loadCurrent(StorageKeys keys) throws KeysUnread {
        String id;
        boolean wasInterrupted = Thread.currentThread().isInterrupted();
        try {
            id = keys.current();
        } catch (IOException | RuntimeException e) {
            throw StorageErrors.keysUnread(path, "the key for new files cannot be determined", e);
        } finally {
            clearInterruptUnless(wasInterrupted);
        }
        if (id == null && required) {
            throw StorageErrors.keysUnread(
                    path,
                    "no key is specified for new files, but FileStorage.withEncryptionRequired()" + " requires one",
                    null);
        } else if (id == null) {
            return null;
        }
        int bytes = id.getBytes(StandardCharsets.UTF_8).length;
        if (bytes == 0 || bytes > Encryption.ID_BYTES_MAX || id.chars().anyMatch(Character::isISOControl)) {
            throw StorageErrors.keysUnread(
                    path,
                    "the id of the key for new files has " + bytes + " bytes; it must have 1 to "
                            + Encryption.ID_BYTES_MAX + ", and no control characters",
                    null);
        }
        SecretKey before = known.get(id);
        SecretKey key = fetch(keys, id);
        if (key == null) {
            throw StorageErrors.keysUnread(
                    path, "key '" + id + "' is to be used for new files, but is not supplied", null);
        } else if (before != null && !proof(key, NO_SALT).equals(proof(before, NO_SALT))) {
            throw StorageErrors.keysUnread(
                    path,
                    "key '" + id + "' has changed, and the next start will need the previous key. Put the previous key"
                            + " back, and give the newer key its own id",
                    null);
        }
        return id;
    }

    /**
     * Reloads the keys in the background. The journal must not wait for an unresponsive key service, or fail because a
     * key file is being edited. The reloaded key applies to the files that are created afterwards.
     */
    public void reloadInBackground() {
        if (source != null && reloadingInBackground.compareAndSet(false, true)) {
            lastReloadNanos = System.nanoTime();
            background.execute(() -> {
                try {
                    reload();
                } catch (StorageException e) { // status() reports the failure, and the node logs it.
                    LOG.debug("{}: new files are {}", path, newFiles(), e);
                } finally {
                    reloadingInBackground.set(false);
                }
            });
        }
    }

    /**
     * Calls {@link #reloadInBackground} if the poll interval has passed. A key file is polled more often than a key
     * service.
     */
    public void poll() {
        long interval = source instanceof KeyFile ? FILE_POLL_NANOS : SERVICE_POLL_NANOS;
        if (source != null && System.nanoTime() - lastReloadNanos >= interval) {
            reloadInBackground();
        }
    }

    /**
     * Reloads the key for new files, and checks that every key that the files need would be available after a restart.
     * This method blocks until the application's {@link StorageKeys} methods return.
     *
     * @throws StorageException if the key for new files is not supplied. A missing old key causes no exception and is
     *     only reported by {@link #status}, because the key rotation can still be completed with the cached copy of
     *     that key
     */
    public void reload() throws StorageException {
        StorageKeys keys = source;
        if (keys == null) {
            return;
        }
        synchronized (reloading) { // An older response must never replace a newer one.
            try {
                current = loadCurrent(keys);
            } catch (KeysUnread e) {
                problem = e.problem;
                throw e;
            }
            problem = oldKeyProblem(keys);
        }
    }

    private String oldKeyProblem(StorageKeys keys) {
        try {
            for (String id : files.needed()) {
                checkSupplied(keys, id);
            }
            return "";
        } catch (KeysUnread e) {
            return e.problem;
        }
    }

    /**
     * Checks that the application still supplies a key. The check is skipped if the key was never loaded in this run.
     * Such a key is used only by discarded snapshots, which a restart does not read.
     */
    private void checkSupplied(StorageKeys keys, String id) throws KeysUnread {
        SecretKey before = known.get(id);
        if (before == null || id.equals(current)) {
            return;
        }
        SecretKey key = fetch(keys, id);
        if (key == null) {
            throw StorageErrors.keysUnread(path, "key '" + id + "' is still needed, but is no longer supplied", null);
        } else if (!proof(key, NO_SALT).equals(proof(before, NO_SALT))) {
            throw StorageErrors.keysUnread(
                    path, "key '" + id + "' is still needed, but a different key is now supplied with its id", null);
        }
    }

    /** {@return which keys the files use} */
    public FileKeys files() {
        return files;
    }

    /**
     * {@return whether any part of a file was not written with the current key} The file name must be the name under
     * which {@link FileKeys} records the file.
     */
    public boolean isOutdated(String file) {
        return files.usesOtherKey(file, current);
    }

    public EncryptionStatus status() {
        if (source == null) {
            return EncryptionStatus.NONE;
        }
        boolean hangs = reloadingInBackground.get() && System.nanoTime() - lastReloadNanos >= RESPONSE_NANOS_MAX;
        return files.status(current, hangs ? path + ": the source of its keys does not respond" : problem);
    }

    /** {@return how new files are encrypted, for messages} */
    public String newFiles() {
        String id = current;
        return id == null ? "not encrypted" : "encrypted with key '" + id + "'";
    }

    /** {@return the encryption parameters for a new file; null if it is not to be encrypted} */
    public @Nullable Encryption begin() {
        reloadInBackground();
        String id = current;
        SecretKey key = id == null ? null : known.get(id);
        if (id == null || key == null) {
            return null;
        }
        byte[] salt = new byte[Encryption.SALT_BYTES];
        new SecureRandom().nextBytes(salt);
        return new Encryption(id, Bytes.wrap(salt), proof(key, salt));
    }

    /** {@return the encryption parameters for the new active segment; null if it is not to be encrypted} */
    public @Nullable Encryption beginSegment() {
        Encryption started = begin();
        segment = started;
        return started;
    }

    /**
     * {@return whether this run may write records to a segment} Writing is allowed if the segment is not encrypted, or
     * if this run created the segment.
     */
    public boolean mayWriteTo(SegmentKeys keys) {
        Encryption own = keys.own();
        return own == null || own.equals(segment);
    }

    /**
     * {@return whether the storage may keep appending to an existing segment after a restart} This is not allowed if
     * new files must be encrypted but the segment is unencrypted.
     */
    public boolean mayContinueIn(SegmentKeys keys) {
        return mayWriteTo(keys) && (current == null || keys.own() != null);
    }

    /**
     * Checks that a file can be decrypted.
     *
     * @throws StorageException if the key is missing or wrong
     */
    public void check(Encryption how, String file) throws StorageException {
        if (key(how.keyId()) == null) {
            throw StorageErrors.keyMissing(file, how.keyId(), source != null);
        }
        if (!has(how)) {
            throw StorageErrors.keyWrong(file, how.keyId());
        }
    }

    /** {@return whether a file can be decrypted} */
    public boolean has(Encryption how) throws StorageException {
        SecretKey key = key(how.keyId());
        return key != null && proof(key, how.salt().toArray()).equals(how.proof());
    }

    private @Nullable SecretKey key(String id) throws StorageException {
        SecretKey key = known.get(id);
        return key != null || source == null ? key : fetch(source, id);
    }

    /** Fetches a key from the source, and caches it unless a key with this id is already cached. */
    private @Nullable SecretKey fetch(StorageKeys keys, String id) throws KeysUnread {
        SecretKey key;
        boolean wasInterrupted = Thread.currentThread().isInterrupted();
        try {
            key = keys.key(id);
        } catch (IOException | RuntimeException e) {
            throw StorageErrors.keysUnread(path, "key '" + id + "' cannot be fetched", e);
        } finally {
            clearInterruptUnless(wasInterrupted);
        }
        if (key == null) {
            return null;
        }
        byte[] bytes = key.getEncoded(); // Null if the key cannot be exported from its device.
        if (bytes != null) {
            int length = bytes.length;
            Arrays.fill(bytes, (byte) 0);
            if (length != KEY_BYTES) {
                throw StorageErrors.keysUnread(
                        path, "key '" + id + "' has " + length + " bytes, and must have " + KEY_BYTES, null);
            }
        }
        known.putIfAbsent(id, key);
        return key;
    }

    /**
     * {@return the key of a file}
     *
     * @throws StorageException if the application's key, from which the file's key is derived, is missing or wrong
     */
    public SecretKey ofFile(Encryption how) throws StorageException {
        check(how, path);
        SecretKey key = known.get(how.keyId());
        if (key == null) {
            throw new IllegalStateException("key '" + how.keyId() + "' was checked but is not cached");
        }
        return new SecretKeySpec(derived(key, how.salt().toArray(), FOR_CONTENT), "AES");
    }

    /**
     * Clears the thread's interrupt flag if the application's code has set it. A file channel closes itself when an
     * interrupted thread uses it.
     */
    private static void clearInterruptUnless(boolean wasInterrupted) {
        if (!wasInterrupted) {
            Thread.interrupted();
        }
    }

    private static Bytes proof(SecretKey key, byte[] salt) {
        return Bytes.wrap(Arrays.copyOf(derived(key, salt, FOR_PROOF), Encryption.PROOF_BYTES));
    }

    private static byte[] derived(SecretKey key, byte[] salt, byte purpose) {
        try {
            Mac mac = Mac.getInstance("HmacSHA256");
            mac.init(key);
            mac.update("multipaxos storage".getBytes(StandardCharsets.US_ASCII));
            mac.update(salt);
            mac.update(purpose);
            return mac.doFinal();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("HmacSHA256, which every Java platform has, does not accept this key", e);
        }
    }
}
