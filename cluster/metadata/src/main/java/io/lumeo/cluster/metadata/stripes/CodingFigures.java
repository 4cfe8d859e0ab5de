package io.lumeo.cluster.metadata.stripes;

import io.lumeo.cluster.metadata.tables.Tables;
import io.lumeo.cluster.metadata.tables.Views;
import io.lumeo.cluster.protocol.status.CodingStatus;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;

/// Calculates the space usage of each k+m scheme in use. Scans all stripes.
public final class CodingFigures {
  private record Key(int data, int parity) {}

  private static final class Sum {
    long segments;
    long dataBytes;
    long storedBytes;
  }

  private CodingFigures() {}

  public static List<CodingStatus.Code> of(Tables tables) {
    var sums =
        new TreeMap<Key, Sum>(Comparator.comparingInt(Key::data).thenComparingInt(Key::parity));
    for (var rule : tables.files.rules.values()) {
      var coding = rule.redundancy().coding();
      if (coding != null) {
        sums.put(new Key(coding.data(), coding.parity()), new Sum());
      }
    }
    for (var stripe : tables.ledger.stripes.all()) {
      if (stripe.original() == null) {
        var fragments = stripe.fragments();
        var key = new Key(stripe.data, fragments.size() - stripe.data);
        var sum = sums.computeIfAbsent(key, _ -> new Sum());
        sum.segments++;
        sum.dataBytes += (long) stripe.blocks * tables.geometry.blockBytes();
        sum.storedBytes += fragments.stream().mapToLong(tables.ledger::costBytes).sum();
      }
    }
    return sums.entrySet().stream().map(it -> code(tables, it.getKey(), it.getValue())).toList();
  }

  private static CodingStatus.Code code(Tables tables, Key key, Sum sum) {
    var space = new Views(tables).space(tables.nodes.values());
    int fragments = key.data() + key.parity();
    long usableBytes =
        new Stripes(tables).machines() < fragments
            ? 0
            : (space.validBytes() - space.reserveBytes()) * key.data() / fragments;
    return new CodingStatus.Code(
        key.data(), key.parity(), sum.segments, sum.dataBytes, sum.storedBytes, usableBytes);
  }
}
