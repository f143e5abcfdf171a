<?xml version="1.0" encoding="utf-8"?>
<unattend xmlns="urn:schemas-microsoft-com:unattend" xmlns:wcm="http://schemas.microsoft.com/WMIConfig/2002/State">
  <settings pass="specialize">
    <component name="Microsoft-Windows-Shell-Setup" processorArchitecture="amd64" publicKeyToken="31bf3856ad364e35" language="neutral" versionScope="nonSxS">
      <ComputerName>{{#vars.computer_name}}{{vars.computer_name|xml}}{{/vars.computer_name}}{{^vars.computer_name}}{{hostname|xml}}{{/vars.computer_name}}</ComputerName>
      {{#vars.product_key}}
      <ProductKey>{{vars.product_key|xml}}</ProductKey>
      {{/vars.product_key}}
      <TimeZone>{{vars.timezone|xml}}</TimeZone>
    </component>
  </settings>
  <settings pass="oobeSystem">
    <component name="Microsoft-Windows-International-Core" processorArchitecture="amd64" publicKeyToken="31bf3856ad364e35" language="neutral" versionScope="nonSxS">
      <InputLocale>{{vars.keyboard|xml}}</InputLocale>
      <SystemLocale>{{vars.locale|xml}}</SystemLocale>
      <UILanguage>{{vars.language|xml}}</UILanguage>
      <UserLocale>{{vars.locale|xml}}</UserLocale>
    </component>
    <component name="Microsoft-Windows-Shell-Setup" processorArchitecture="amd64" publicKeyToken="31bf3856ad364e35" language="neutral" versionScope="nonSxS">
      <OOBE>
        <HideEULAPage>true</HideEULAPage>
        <HideOEMRegistrationScreen>true</HideOEMRegistrationScreen>
        <HideOnlineAccountScreens>true</HideOnlineAccountScreens>
        <HideWirelessSetupInOOBE>true</HideWirelessSetupInOOBE>
        <ProtectYourPC>3</ProtectYourPC>
      </OOBE>
      <UserAccounts>
        <AdministratorPassword>
          <Value>{{secret.admin_password|xml}}</Value>
          <PlainText>true</PlainText>
        </AdministratorPassword>
        <LocalAccounts>
          <LocalAccount wcm:action="add">
            <Name>{{vars.admin_user|xml}}</Name>
            <Group>Administrators</Group>
            <Password>
              <Value>{{secret.admin_password|xml}}</Value>
              <PlainText>true</PlainText>
            </Password>
          </LocalAccount>
        </LocalAccounts>
      </UserAccounts>
      <!-- SetupComplete.cmd deletes this file earlier, but does not run with an OEM product key. -->
      <FirstLogonCommands>
        <SynchronousCommand wcm:action="add">
          <Order>1</Order>
          <CommandLine>cmd.exe /c del /f /q %SystemRoot%\Panther\unattend.xml</CommandLine>
        </SynchronousCommand>
      </FirstLogonCommands>
    </component>
  </settings>
</unattend>
