package io.lumeo.rest;

import io.lumeo.http.Route;
import java.util.List;

/// A group of related REST routes.
public interface ResourceGroup {
  /// Which there are; the same at every call.
  List<Route> routes();
}
