package dev.multipaxos.wire.peer;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Parser;
import dev.multipaxos.wire.HeaderFields;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.peer.ControlMessage.Fitness;
import dev.multipaxos.wire.proto.PeerProto;
import dev.multipaxos.wire.proto.PeerProto.PeerHead;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Encodes and decodes {@link Fitness} reports. */
final class FitnessFields {
    private static final Parser<PeerProto.Fitness> FITNESS = HeaderFields.parser(PeerProto.Fitness.parser());

    private FitnessFields() {}

    static OutgoingHeader of(Fitness report) {
        PeerProto.Fitness.Builder proto = PeerProto.Fitness.newBuilder()
                .setWantsResponse(report.purpose().wantsResponse())
                .setAppoints(report.purpose().appoints())
                .setDrains(report.purpose().drains())
                .setIsDrained(report.purpose().isDrained())
                .setTransfers(report.purpose().transfers())
                .setMayLead(report.mayLead())
                .setExecutedUpTo(report.apply().executedUpTo())
                .setApplyStallNanos(report.apply().stallNanos())
                .setLagNanos(report.apply().lagNanos())
                .setCommandNanos(report.apply().commandNanos())
                .setSlowestSlotNanos(report.apply().slowestSlotNanos())
                .setApplyIsHeavy(report.apply().isHeavy())
                .setApplyIsCapturing(report.apply().isCapturing())
                .setDiskDelayNanos(report.machine().diskDelayNanos())
                .setDiskStallNanos(report.machine().diskStallNanos())
                .setSentNanos(report.echo().sentNanos())
                .setEchoedNanos(report.echo().echoedNanos())
                .setHeldNanos(report.echo().heldNanos());
        report.machine()
                .distanceNanos()
                .forEach((peer, nanos) -> proto.addPeers(peer).addDistanceNanos(nanos));
        report.machine()
                .stalledNanos()
                .forEach((peer, nanos) -> proto.addStalledPeers(peer).addStalledNanos(nanos));
        proto.addAllUnheardPeers(report.machine().unheard());
        return new OutgoingHeader(PeerHead.FITNESS_FIELD_NUMBER, proto.build());
    }

    static Fitness read(CodedInputStream in) throws IOException {
        PeerProto.Fitness proto = HeaderFields.readMessage(in, FITNESS);
        return new Fitness(
                new Fitness.Purpose(
                        proto.getWantsResponse(), proto.getAppoints(), proto.getDrains(), proto.getIsDrained(), (int)
                                HeaderFields.notNegative("the number of transfers", proto.getTransfers())),
                proto.getMayLead(),
                new Fitness.Apply(
                        HeaderFields.notNegative("the last executed slot", proto.getExecutedUpTo()),
                        duration(proto.getApplyStallNanos()),
                        duration(proto.getLagNanos()),
                        duration(proto.getCommandNanos()),
                        duration(proto.getSlowestSlotNanos()),
                        proto.getApplyIsHeavy(),
                        proto.getApplyIsCapturing()),
                new Fitness.Machine(
                        duration(proto.getDiskDelayNanos()),
                        duration(proto.getDiskStallNanos()),
                        byPeer(proto.getPeersList(), proto.getDistanceNanosList(), "distances"),
                        byPeer(proto.getStalledPeersList(), proto.getStalledNanosList(), "stalls"),
                        peers(proto.getUnheardPeersList())),
                new Fitness.Echo(proto.getSentNanos(), proto.getEchoedNanos(), duration(proto.getHeldNanos())));
    }

    private static Map<Integer, Long> byPeer(List<Integer> peers, List<Long> nanos, String what) throws WireException {
        if (peers.size() != nanos.size()) {
            throw HeaderFields.bad("a fitness report with " + peers.size() + " peers and " + nanos.size() + " " + what);
        }
        Map<Integer, Long> durations = new TreeMap<>();
        for (int i = 0; i < peers.size(); i++) {
            durations.put(HeaderFields.node("a peer", peers.get(i)), duration(nanos.get(i)));
        }
        return durations;
    }

    private static Set<Integer> peers(List<Integer> ids) throws WireException {
        Set<Integer> peers = new TreeSet<>();
        for (int id : ids) {
            peers.add(HeaderFields.node("a peer", id));
        }
        return peers;
    }

    private static long duration(long nanos) throws WireException {
        return HeaderFields.notNegative("a duration in a fitness report", nanos);
    }
}
