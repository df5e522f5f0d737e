// A stub of SwiftUI, as in iOS 15.
@_exported import Combine
@_exported import UIKit

// MARK: Views

@MainActor @preconcurrency public protocol View {
  associatedtype Body: View
  @ViewBuilder var body: Body { get }
}

/// A view that SwiftUI itself draws.
public protocol PrimitiveView: View where Body == Never {}
extension PrimitiveView { public var body: Never { fatalError() } }
extension Never: View { public var body: Never { fatalError() } }
extension Optional: View where Wrapped: View { public var body: Never { fatalError() } }
public struct TupleView<Views>: PrimitiveView {}

@resultBuilder public struct ViewBuilder {
  public static func buildExpression<Content: View>(_ content: Content) -> Content { content }
  public static func buildBlock<Content: View>(_ content: Content) -> Content { content }
  public static func buildIf<Content: View>(_ content: Content?) -> Content? { content }
  public static func buildEither<A: View, B: View>(first: A) -> TupleView<(A, B)> { fatalError() }
  public static func buildEither<A: View, B: View>(second: B) -> TupleView<(A, B)> { fatalError() }

  @_disfavoredOverload
  public static func buildBlock<each Content: View>(_ content: repeat each Content) -> TupleView<(repeat each Content)>
  { fatalError() }
}

public struct Color: Sendable { public static let gray = Color(), red = Color() }
public struct Circle: PrimitiveView { public init() {} }
public struct ProgressView: PrimitiveView { public init() {} }
public struct TextField: PrimitiveView { public init(_ title: String, text: Binding<String>) {} }
public struct Button: PrimitiveView { public init(_ title: String, action: @escaping @MainActor () -> Void) {} }
public struct NavigationView<Content: View>: PrimitiveView { public init(@ViewBuilder content: () -> Content) {} }
public struct VStack<Content: View>: PrimitiveView {
  public init(alignment: HorizontalAlignment = .center, @ViewBuilder content: () -> Content) {}
}
public struct HorizontalAlignment: Sendable { public static let leading = Self(), center = Self() }

public struct Text: PrimitiveView {
  public init(_ content: String) {}
  public func foregroundColor(_ color: Color?) -> Text { self }
}

public struct Image: PrimitiveView {
  public init(uiImage: UIImage) {}
  public func resizable() -> Image { self }
}

public struct List<Content: View>: PrimitiveView { public init(@ViewBuilder content: () -> Content) {} }

public struct ForEach<Data: RandomAccessCollection, ID: Hashable, Content: View>: PrimitiveView {
  public init(_ data: Data, id: KeyPath<Data.Element, ID>, @ViewBuilder content: @escaping (Data.Element) -> Content) {}
  public init(_ data: Data, @ViewBuilder content: @escaping (Data.Element) -> Content)
  where Data.Element: Identifiable, ID == Data.Element.ID {}
}

public struct NavigationLink<Label: View, Destination: View>: PrimitiveView {
  public init(@ViewBuilder destination: () -> Destination, @ViewBuilder label: () -> Label) {}
}

extension View {
  public func badge(_ count: Int) -> some View { self }
  public func lineLimit(_ number: Int?) -> some View { self }
  public func scaledToFit() -> some View { self }
  public func navigationTitle(_ title: String) -> some View { self }
  public func onSubmit(_ action: @escaping () -> Void) -> some View { self }
  public func task<ID: Equatable>(id: ID, @_inheritActorContext _ action: @escaping @Sendable () async -> Void)
    -> some View
  { self }
  public func sheet<Item: Identifiable, Content: View>(
    item: Binding<Item?>, @ViewBuilder content: @escaping (Item) -> Content
  ) -> some View { self }
}

// MARK: State

public struct Binding<Value> {}
public enum ScenePhase: Sendable { case background, inactive, active }
public struct EnvironmentValues { public var scenePhase: ScenePhase }

@propertyWrapper public struct Environment<Value> {
  public init(_ keyPath: KeyPath<EnvironmentValues, Value>) {}
  public var wrappedValue: Value { fatalError() }
}

@propertyWrapper public struct State<Value> {
  public init(wrappedValue: Value) {}
  public var projectedValue: Binding<Value> { fatalError() }
  public var wrappedValue: Value {
    get { fatalError() }
    nonmutating set {}
  }
}

@MainActor @preconcurrency @propertyWrapper public struct ObservedObject<Object: ObservableObject> {
  @dynamicMemberLookup public struct Wrapper {
    public subscript<Value>(dynamicMember path: ReferenceWritableKeyPath<Object, Value>) -> Binding<Value> {
      fatalError()
    }
  }

  public var wrappedValue: Object
  public var projectedValue: Wrapper { fatalError() }
  public init(wrappedValue: Object) { self.wrappedValue = wrappedValue }
}

@MainActor @preconcurrency @propertyWrapper public struct StateObject<Object: ObservableObject> {
  public nonisolated init(wrappedValue: @autoclosure @escaping () -> Object) {}
  public var wrappedValue: Object { fatalError() }
}

// MARK: The app

@MainActor @preconcurrency public protocol Scene {}
public struct WindowGroup<Content: View>: Scene { public init(@ViewBuilder content: () -> Content) {} }

@MainActor @preconcurrency public protocol App {
  associatedtype Body: Scene
  var body: Body { get }
  init()
}

extension App { public static func main() {} }

@MainActor @preconcurrency @propertyWrapper
public struct UIApplicationDelegateAdaptor<Delegate: NSObject & UIApplicationDelegate> {
  public init(_ type: Delegate.Type = Delegate.self) {}
  public var wrappedValue: Delegate { fatalError() }
}
