# Copy ParleyCrypto.xcframework into this folder as the app's README describes.
Pod::Spec.new do |s|
  s.name = 'ExpoParleyCrypto'
  s.version = '1.0.0'
  s.summary = "parley's encryption library for React Native"
  s.license = 'MIT'
  s.author = 'parley'
  s.homepage = 'https://docs.expo.dev/modules/'
  s.platforms = { :ios => '16.4' }
  s.swift_version = '5.9'
  s.source = { git: '' }
  s.static_framework = true

  s.dependency 'ExpoModulesCore'
  s.source_files = '*.swift'
  s.vendored_frameworks = 'ParleyCrypto.xcframework'
  s.libraries = 'sqlite3'
  s.pod_target_xcconfig = { 'DEFINES_MODULE' => 'YES' }
end
