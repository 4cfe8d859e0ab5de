package io.lumeo.cluster.metadata.stripes;

import io.lumeo.cluster.metadata.tables.ClusterMetadataRowMapper;
import io.lumeo.cluster.metadata.tables.ClusterMetadataTables;
import io.lumeo.cluster.protocol.status.ErasureCodingStatus;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;

/// Calculates the space usage of each k+m scheme in use. Scans all stripes.
public final class StripeUsageCalculator {
  private record SchemeKey(int data, int parity) {}

  private static final class SchemeTotals {
    long segments;
    long dataBytes;
    long storedBytes;
  }

  private StripeUsageCalculator() {}

  public static List<ErasureCodingStatus.SchemeUsage> calculate(ClusterMetadataTables tables) {
    var totalsByScheme =
        new TreeMap<SchemeKey, SchemeTotals>(
            Comparator.comparingInt(SchemeKey::data).thenComparingInt(SchemeKey::parity));
    for (var rule : tables.files.rules.values()) {
      var encoding = rule.redundancy().erasureCoding();
      if (encoding != null) {
        totalsByScheme.put(new SchemeKey(encoding.data(), encoding.parity()), new SchemeTotals());
      }
    }
    for (var stripe : tables.accounting.stripes.all()) {
      if (stripe.original() == null) {
        var fragments = stripe.fragments();
        var key = new SchemeKey(stripe.data, fragments.size() - stripe.data);
        var totals = totalsByScheme.computeIfAbsent(key, _ -> new SchemeTotals());
        totals.segments++;
        totals.dataBytes += (long) stripe.blocks * tables.geometry.blockBytes();
        totals.storedBytes += fragments.stream().mapToLong(tables.accounting::costBytes).sum();
      }
    }
    return totalsByScheme.entrySet().stream()
        .map(it -> toUsage(tables, it.getKey(), it.getValue()))
        .toList();
  }

  private static ErasureCodingStatus.SchemeUsage toUsage(
      ClusterMetadataTables tables, SchemeKey key, SchemeTotals totals) {
    var space = new ClusterMetadataRowMapper(tables).space(tables.nodes.values());
    int fragments = key.data() + key.parity();
    long usableBytes =
        new StripeCommandHandler(tables).machineCount() < fragments
            ? 0
            : (space.validBytes() - space.reserveBytes()) * key.data() / fragments;
    return new ErasureCodingStatus.SchemeUsage(
        key.data(),
        key.parity(),
        totals.segments,
        totals.dataBytes,
        totals.storedBytes,
        usableBytes);
  }
}
