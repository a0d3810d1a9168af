package dev.multipaxos.spi;

import dev.multipaxos.bytes.Bytes;
import java.io.Closeable;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Forwards every call to another storage. Extend this class to wrap a storage, and override the calls that you observe
 * or change. A wrapper that implements {@link DurableStorage} directly hides each optional method that it does not
 * forward, including those that later versions add.
 *
 * <p>No method calls another method of this object. For example, {@link #trimGroups} does not call {@link #trim}.
 */
public class ForwardingStorage implements DurableStorage {
    private final DurableStorage delegate;

    /** Wraps a storage, which {@link #close} closes. */
    public ForwardingStorage(DurableStorage delegate) {
        this.delegate = Objects.requireNonNull(delegate, "delegate");
    }

    @Override
    public @Nullable Bytes foundingRecord() throws StorageException {
        return delegate.foundingRecord();
    }

    @Override
    public int node() throws StorageException {
        return delegate.node();
    }

    @Override
    public Closeable lockWhileWaiting() throws StorageException {
        return delegate.lockWhileWaiting();
    }

    @Override
    public Identity open(int node, Bytes bootstrapRecord) throws StorageException {
        return delegate.open(node, bootstrapRecord);
    }

    @Override
    public void replay(RecordVisitor visitor) throws StorageException {
        delegate.replay(visitor);
    }

    @Override
    public void foundAnew(Bytes bootstrapRecord) throws StorageException {
        delegate.foundAnew(bootstrapRecord);
    }

    @Override
    public void require(Bytes few) throws StorageException {
        delegate.require(few);
    }

    @Override
    public Bytes required() throws StorageException {
        return delegate.required();
    }

    @Override
    public boolean takesTwoThreads() {
        return delegate.takesTwoThreads();
    }

    @Override
    public void append(
            int group,
            int kind,
            long slotFrom,
            long slotTo,
            long promisedRound,
            int promisedNode,
            Bytes head,
            Bytes body)
            throws StorageException {
        delegate.append(group, kind, slotFrom, slotTo, promisedRound, promisedNode, head, body);
    }

    @Override
    public void sync() throws StorageException {
        delegate.sync();
    }

    @Override
    public void idle() throws StorageException {
        delegate.idle();
    }

    @Override
    public long durablePosition() {
        return delegate.durablePosition();
    }

    @Override
    public long read(int group, long slotFrom, long slotTo, long maxBytes, RecordVisitor visitor)
            throws StorageException {
        return delegate.read(group, slotFrom, slotTo, maxBytes, visitor);
    }

    @Override
    public void trim(int group, long upTo, long restatedFrom, long keepBytes) throws StorageException {
        delegate.trim(group, upTo, restatedFrom, keepBytes);
    }

    @Override
    public boolean trimsGroups() {
        return delegate.trimsGroups();
    }

    @Override
    public void trimGroups(List<GroupTrim> trims, long keepBytes) throws StorageException {
        delegate.trimGroups(trims, keepBytes);
    }

    @Override
    public long trimmedUpTo(int group) {
        return delegate.trimmedUpTo(group);
    }

    @Override
    public DiskSpace space() {
        return delegate.space();
    }

    @Override
    public long appendableBytes() {
        return delegate.appendableBytes();
    }

    @Override
    public boolean readsPastCache() {
        return delegate.readsPastCache();
    }

    @Override
    public EncryptionStatus encryption() {
        return delegate.encryption();
    }

    @Override
    public boolean storesAreEncrypted() {
        return delegate.storesAreEncrypted();
    }

    @Override
    public boolean acceptsStores() {
        return delegate.acceptsStores();
    }

    @Override
    public String fileSystemType() {
        return delegate.fileSystemType();
    }

    @Override
    public long storeWarnBytes() {
        return delegate.storeWarnBytes();
    }

    @Override
    public void reloadKeys() throws StorageException {
        delegate.reloadKeys();
    }

    @Override
    public long rollJournal() throws StorageException {
        return delegate.rollJournal();
    }

    @Override
    public void reencryptSnapshots() throws StorageException {
        delegate.reencryptSnapshots();
    }

    @Override
    public SnapshotStore snapshots() {
        return delegate.snapshots();
    }

    @Override
    public void checkFiles() throws StorageException {
        delegate.checkFiles();
    }

    @Override
    public void recordEnd() throws StorageException {
        delegate.recordEnd();
    }

    @Override
    public void salvage() {
        delegate.salvage();
    }

    @Override
    public void watch(DamageListener listener) {
        delegate.watch(listener);
    }

    @Override
    public void close() {
        delegate.close();
    }

    @Override
    public String toString() {
        return delegate.toString();
    }
}
