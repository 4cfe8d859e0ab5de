import org.jspecify.annotations.NullMarked;

/// Time series, capacity forecasts and performance baselines.
@NullMarked
module io.lumeo.forecasts {
  requires transitive io.lumeo.state;
  requires transitive io.lumeo.storage;
  requires java.sql;
  requires static transitive org.jspecify;

  exports io.lumeo.forecasts;
  exports io.lumeo.forecasts.trend;
}
