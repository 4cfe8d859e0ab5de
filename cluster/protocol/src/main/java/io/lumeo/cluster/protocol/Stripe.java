package io.lumeo.cluster.protocol;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The erasure-coded form of an extent that never changes, and where its fragments are.
///
/// The blocks of the extent are dealt out to the data fragments in turn: block b is block b / k of
/// fragment b mod k. The blocks of all fragments with the same number are a *row*, which is coded
/// by itself. A last row that is not full ends in holes.
///
/// @param data k, how many fragments hold the data, and how many of any kind give it back
/// @param blocks of the extent that it stands for
/// @param fragments by number, first the data and then the parity; each is an extent
/// @param original the replicated extent while the fragments are being made of it, and then null
public record Stripe(int data, int blocks, List<Slot> fragments, @Nullable Slot original) {
  /// The most fragments that a cluster cuts an extent into.
  public static final int MAX_FRAGMENTS = 32;

  /// m, how many fragments may be lost.
  public int parity() {
    return fragments.size() - data;
  }

  public int rows() {
    return Math.ceilDiv(blocks, data);
  }

  /// How many blocks of a fragment are not holes.
  public int blocksOf(int fragment) {
    return fragment < data ? Math.ceilDiv(blocks - fragment, data) : rows();
  }

  /// The same, as if a fragment had no replica.
  public Stripe without(int fragment) {
    var others = new ArrayList<>(fragments);
    var old = fragments.get(fragment);
    others.set(fragment, new Slot(fragment, old.pid(), old.generation(), old.shared(), List.of()));
    return new Stripe(data, blocks, others, original);
  }

  /// As in `6+3`.
  public String code() {
    return data + "+" + parity();
  }
}
