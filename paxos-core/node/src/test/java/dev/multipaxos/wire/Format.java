package dev.multipaxos.wire;

import com.google.protobuf.CodedOutputStream;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Message;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.Register;
import dev.multipaxos.wire.client.ClientCodec;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.peer.ControlMessage;
import dev.multipaxos.wire.peer.Envelope;
import dev.multipaxos.wire.peer.Hello;
import dev.multipaxos.wire.peer.HelloCodec;
import dev.multipaxos.wire.peer.PeerCodec;
import dev.multipaxos.wire.peer.PeerFrames;
import dev.multipaxos.wire.stored.RecordCodec;
import dev.multipaxos.wire.stored.RuntimeRecord;
import dev.multipaxos.wire.stored.SnapshotCodec;
import dev.multipaxos.wire.stored.SnapshotPart;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * A type of message or record on the wire or on disk. Tests iterate over all formats.
 *
 * @param name the name in the golden file
 * @param sample generates a random instance
 * @param encode encodes an instance, including head and body
 * @param decode the inverse of {@code encode}
 */
public record Format(String name, Function<Samples, Object> sample, Function<Object, Bytes> encode, Decode decode) {

    @Override
    public String toString() {
        return name; // Shown in the names of parameterized tests.
    }

    interface Decode {
        Object decode(Bytes bytes) throws WireException;
    }

    /** Concatenates head and body, as the transport and the storage layer do. */
    public static Bytes joined(Bytes head, Bytes body) {
        byte[] whole = new byte[head.length() + body.length()];
        System.arraycopy(head.array(), head.offset(), whole, 0, head.length());
        System.arraycopy(body.array(), body.offset(), whole, head.length(), body.length());
        return Bytes.wrap(whole);
    }

    /** {@return the head, prefixed with its length as a varint} */
    static Bytes lengthPrefixed(Bytes head) {
        byte[] length = new byte[CodedOutputStream.computeUInt32SizeNoTag(head.length())];
        try {
            CodedOutputStream.newInstance(length).writeUInt32NoTag(head.length());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return joined(Bytes.wrap(length), head);
    }

    /** The envelope and the content of a frame between members. */
    public record Framed(Envelope envelope, Object content) {}

    static Format named(String name) {
        return all().stream()
                .filter(format -> format.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new AssertionError("unknown format " + name));
    }

    static List<Format> all() {
        List<Format> all = new ArrayList<>();
        all.add(peer("PreVote", Samples::preVote));
        all.add(peer("PreVoteReply", Samples::preVoteReply));
        all.add(peer("Prepare", Samples::prepare));
        all.add(peer("Promise", Samples::promise));
        all.add(peer("Accept", Samples::accept));
        all.add(peer("Accepted", Samples::accepted));
        all.add(peer("Rejected", Samples::rejected));
        all.add(peer("Heartbeat", Samples::heartbeat));
        all.add(peer("HeartbeatAck", Samples::heartbeatAck));
        all.add(peer("Holds", Samples::holds));
        all.add(peer("CatchUpRequest", Samples::catchUpRequest));
        all.add(peer("CatchUpReply", Samples::catchUpReply));
        all.add(peer("TakeOver", Samples::takeOver));
        all.add(peer("QuorumRead", Samples::quorumRead));
        all.add(peer("QuorumReadReply", Samples::quorumReadReply));
        all.add(peer("Forward", Samples::forward));
        all.add(peer("ForwardRefused", Samples::forwardRefused));
        all.add(peer("CommandRefused", Samples::commandRefused));
        all.add(peer("ReadIndex", Samples::readIndex));
        all.add(peer("ReadIndexReply", Samples::readIndexReply));
        all.add(peer("HandOver", Samples::handOver));
        all.add(peer("HandOverRefused", Samples::handOverRefused));
        all.add(peer("SnapshotOffer", Samples::snapshotOffer));
        all.add(peer("SnapshotRequest", Samples::snapshotRequest));
        all.add(peer("SnapshotChunk", Samples::snapshotChunk));
        all.add(peer("SnapshotGone", Samples::snapshotGone));
        all.add(peer("SnapshotWanted", Samples::snapshotWanted));
        all.add(peer("DiskFull", Samples::diskFull));
        all.add(peer("CopyDigest", Samples::copyDigest));
        all.add(peer("ServiceRequest", Samples::serviceRequest));
        all.add(peer("ServiceResponse", Samples::serviceResponse));
        all.add(peer("PinRequest", Samples::pinRequest));
        all.add(peer("PinReply", Samples::pinReply));
        all.add(peer("Fitness", Samples::fitness));
        all.add(peer("ForwardReceipt", Samples::forwardReceipt));
        all.add(peer("Probe", Samples::probe));
        all.add(peer("ResponsePending", Samples::responsePending));
        all.add(peer("Addresses", Samples::addresses));
        all.add(peer("ChangeMembers", Samples::changeMembers));
        all.add(peer("ChangeProgress", Samples::changeProgress));
        all.add(record("record.Promised", 1, Samples::promised));
        all.add(record("record.Accepted", 2, Samples::acceptedRecord));
        all.add(record("record.Chosen", 3, Samples::chosen));
        all.add(record("record.ChosenUpTo", 4, Samples::chosenUpTo));
        all.add(record("record.Installed", 5, Samples::installed));
        all.add(runtimeRecord("record.Pinned", 16, Samples::peerStorageRecord));
        all.add(runtimeRecord("record.Confirmed", 17, Samples::bootstrapConfirmedRecord));
        all.add(runtimeRecord("record.LeaseLimit", 18, Samples::leaseLimit));
        all.add(runtimeRecord("record.Contacts", 19, Samples::knownContacts));
        all.add(hello("hello.Member", Samples::member));
        all.add(hello("hello.Client", Samples::client));
        all.add(hello("hello.Refusal", Samples::refusal));
        all.add(new Format(
                "FoundingRecord",
                Samples::bootstrapConfig,
                record -> BootstrapConfigCodec.encode((BootstrapConfig) record),
                BootstrapConfigCodec::decode));
        all.add(new Format(
                "FoundingRecord.restored",
                Samples::restoredRecord,
                record -> BootstrapConfigCodec.encode((BootstrapConfig) record),
                BootstrapConfigCodec::decode));
        all.add(new Format(
                "Register",
                Samples::register,
                register -> RegisterCodec.encode((Register) register),
                RegisterCodec::decode));
        all.add(new Format(
                "Levels", Samples::levels, levels -> ((FeatureLevels) levels).encode(), FeatureLevels::decode));
        all.add(new Format(
                "Requirement",
                Samples::requirement,
                requirement -> ((Requirement) requirement).encode(),
                Requirement::decode));
        all.add(client("client.Submit", Samples::submit));
        all.add(client("client.Query", Samples::query));
        all.add(client("client.Results", Samples::results));
        all.add(client("client.QueryResult", Samples::queryResult));
        all.add(client("client.NotLeader", Samples::notLeader));
        all.add(client("client.Describe", Samples::describe));
        all.add(client("client.Description", Samples::description));
        all.add(client("client.ChangeMembers", Samples::clientChange));
        all.add(client("client.ChangeProgress", Samples::clientProgress));
        all.add(client("client.Operate", Samples::operate));
        all.add(client("client.Operated", Samples::operated));
        all.add(client("client.Routed", Samples::routed));
        all.add(client("client.Locate", Samples::locate));
        all.add(client("client.Located", Samples::located));
        all.add(client("client.Named", Samples::named));
        all.add(client("client.Unrouted", Samples::unrouted));
        all.add(client("client.HostRequest", Samples::hostRequest));
        all.add(client("client.Discover", Samples::discover));
        all.add(client("client.Discovered", Samples::discovered));
        all.add(client("client.Init", Samples::init));
        all.add(client("client.InitState", Samples::initState));
        all.add(snapshot("snapshot.Header", Samples::snapshotHeader, SnapshotCodec::readHeader));
        all.add(snapshot("snapshot.Configuration", Samples::snapshotConfiguration, SnapshotCodec::readConfiguration));
        all.add(snapshot("snapshot.Session", Samples::snapshotSession, SnapshotCodec::readSession));
        all.add(snapshot("snapshot.Answer", Samples::snapshotAnswer, SnapshotCodec::readResult));
        all.add(new Format("Commands", Samples::commandList, Format::encodeCommands, bytes -> {
            List<Command> commands = new ArrayList<>();
            Commands.forEach(bytes, commands::add);
            return commands;
        }));
        return all;
    }

    private static Bytes encodeCommands(Object commands) {
        return Commands.encode(
                ((List<?>) commands).stream().map(Command.class::cast).toList());
    }

    private static Format peer(String name, Function<Samples, Object> content) {
        return new Format(
                name,
                samples -> new Framed(samples.envelope(), content.apply(samples)),
                framed -> encodePeer((Framed) framed),
                Format::decodePeer);
    }

    static Bytes encodePeer(Framed framed) {
        return framed.content() instanceof Message message
                ? joined(PeerCodec.head(framed.envelope(), message), PeerCodec.body(message))
                : joined(
                        PeerCodec.head(framed.envelope(), (ControlMessage) framed.content()),
                        PeerCodec.body((ControlMessage) framed.content()));
    }

    public static Framed decodePeer(Bytes frame) throws WireException {
        List<Framed> received = new ArrayList<>(1);
        PeerCodec.decode(frame, new PeerFrames() {
            @Override
            public void onMessage(Envelope envelope, Message message) {
                received.add(new Framed(envelope, message));
            }

            @Override
            public void onControlMessage(Envelope envelope, ControlMessage controlMessage) {
                received.add(new Framed(envelope, controlMessage));
            }
        });
        if (received.size() != 1) {
            throw new AssertionError("expected one message in the frame, but got " + received);
        }
        return received.get(0);
    }

    private static Format record(String name, int kind, Function<Samples, Object> sample) {
        return new Format(
                name,
                sample,
                record -> joined(RecordCodec.head((Record) record), RecordCodec.body((Record) record)),
                bytes -> RecordCodec.decode(kind, bytes));
    }

    private static Format runtimeRecord(String name, int kind, Function<Samples, Object> sample) {
        return new Format(
                name,
                sample,
                record -> RecordCodec.encode((RuntimeRecord) record),
                bytes -> RecordCodec.decodeRuntimes(kind, bytes));
    }

    private static Format hello(String name, Function<Samples, Object> sample) {
        return new Format(name, sample, hello -> HelloCodec.encode((Hello) hello), HelloCodec::decode);
    }

    private static Format client(String name, Function<Samples, Object> sample) {
        return new Format(
                name,
                sample,
                message -> joined(ClientCodec.head((ClientMessage) message), ClientCodec.body((ClientMessage) message)),
                ClientCodec::decode);
    }

    private interface ReadPart {
        SnapshotPart from(InputStream in) throws IOException;
    }

    private static Format snapshot(String name, Function<Samples, Object> sample, ReadPart read) {
        return new Format(name, sample, part -> SnapshotCodec.encode((SnapshotPart) part), bytes -> {
            try {
                return read.from(new ByteArrayInputStream(bytes.array(), bytes.offset(), bytes.length()));
            } catch (WireException e) {
                throw e;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }
}
