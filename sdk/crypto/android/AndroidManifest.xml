<?xml version="1.0" encoding="utf-8"?>
<!-- The manifest of parley-crypto-android. Its package names only the R class, and must be unique within an app. -->
<manifest xmlns:android="http://schemas.android.com/apk/res/android" package="parley.crypto.android">
  <uses-sdk android:minSdkVersion="@API@" />
</manifest>
