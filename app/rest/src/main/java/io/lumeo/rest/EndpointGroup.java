package io.lumeo.rest;

import io.lumeo.http.ApiRoute;
import java.util.List;

/// A group of related REST routes.
public interface EndpointGroup {
  /// The routes; the same on every call.
  List<ApiRoute> routes();
}
