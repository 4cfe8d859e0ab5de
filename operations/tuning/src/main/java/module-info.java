import org.jspecify.annotations.NullMarked;

/// Benchmarks storage on scratch volumes and recommends settings.
@NullMarked
module io.lumeo.tuning {
  requires transitive io.lumeo.commands;
  requires transitive io.lumeo.forecasts;
  requires transitive io.lumeo.storage;
  requires io.lumeo.lvm;
  requires static transitive org.jspecify;

  exports io.lumeo.tuning;
}
