package io.lumeo.cluster.protocol;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The erasure-coded form of an immutable extent, with the locations of its fragments.
///
/// Blocks are distributed round-robin over the data fragments: block b is block b / k of fragment b
/// mod k. The blocks with the same number in all fragments form a *row*, which is encoded
/// independently. A partial last row is padded with holes.
///
/// @param data k, the number of data fragments; any k fragments can reconstruct the data
/// @param blocks the number of blocks in the original extent
/// @param fragments the data fragments followed by the parity fragments; each is an extent
/// @param original the replicated extent while it is being encoded; null afterwards
public record Stripe(
    int data, int blocks, List<ExtentMapEntry> fragments, @Nullable ExtentMapEntry original) {
  /// The maximum number of fragments per stripe.
  public static final int MAX_FRAGMENTS = 32;

  /// Returns m, the number of fragments that may be lost.
  public int parity() {
    return fragments.size() - data;
  }

  public int rows() {
    return Math.ceilDiv(blocks, data);
  }

  /// Returns the number of blocks in a fragment, excluding padding.
  public int blocksOf(int fragment) {
    return fragment < data ? Math.ceilDiv(blocks - fragment, data) : rows();
  }

  /// Returns a copy in which the given fragment has no replica.
  public Stripe withoutFragment(int fragment) {
    var others = new ArrayList<>(fragments);
    var old = fragments.get(fragment);
    others.set(
        fragment,
        new ExtentMapEntry(fragment, old.pid(), old.generation(), old.shared(), List.of()));
    return new Stripe(data, blocks, others, original);
  }

  /// Returns the scheme, such as `6+3`.
  public String code() {
    return data + "+" + parity();
  }
}
