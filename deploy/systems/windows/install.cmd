@echo off
rem Installs Windows from Windows PE. It has not been tried with Windows.
rem
rem The settings come from install.ini and medium.ini. The operator's values are percent-encoded
rem or used through delayed expansion, so that cmd never parses them. Exit codes are compared
rem with 0, because "if errorlevel 1" misses the negative ones of diskpart and dism.
setlocal DisableDelayedExpansion
cd /d "%~dp0"
for /f "tokens=1,* delims==" %%A in (medium.ini) do set "%%A=%%B"
for /f "tokens=1,* delims==" %%A in (install.ini) do set "%%A=%%B"
setlocal EnableDelayedExpansion
set "report_path=%phone_home:*/phone-home/=%"
set "work=W:\pxecluster"
set "answers=W:\Windows\Panther\unattend.xml"

rem ---- Drivers and network

if not exist drivers.bin goto network
set "step=unpacking the drivers"
mkdir X:\drivers
copy /y drivers.bin X:\drivers.wim >nul
if !errorlevel! neq 0 goto failed
dism.exe /Apply-Image /ImageFile:X:\drivers.wim /Index:1 /ApplyDir:X:\drivers
if !errorlevel! neq 0 goto failed
del X:\drivers.wim
rem Windows PE cannot load every kind of driver. If it needs one that fails, a later step fails.
for /r X:\drivers %%F in (*.inf) do (
	drvload.exe "%%F"
	if !errorlevel! neq 0 echo Warning: Windows PE did not load %%~nxF
)

:network
set "step=wpeinit"
wpeinit.exe
if !errorlevel! neq 0 goto failed

set "problem=no node serves !wim!: check the network driver and the image"
set rounds=0
:wait_for_node
for %%N in (%nodes%) do if not defined served call :ask_node %%N
if defined served goto check
set /a rounds+=1
if !rounds! geq 25 goto stop
call :pause
goto wait_for_node

rem ---- Checks before anything is erased

:check
set "problem=the variable edition names no image of !wim!"
set index=
if not defined edition goto stop
for /l %%I in (1,1,%editions%) do call :match_edition %%I
if not defined index goto stop

rem Windows would reject the name only at its first start, after the report of success.
set "problem=Windows needs a name of at most 15 letters, digits and hyphens, not only digits: set the variable computer_name"
if not "%name:~0,15%"=="%name%" goto stop
set "rest=%name%/"
:next_character
set kind=
for %%C in (0 1 2 3 4 5 6 7 8 9) do if "%rest:~0,1%"=="%%C" set kind=digit
for %%C in (a b c d e f g h i j k l m n o p q r s t u v w x y z - _) do if /i "%rest:~0,1%"=="%%C" set kind=letter
if not defined kind goto stop
if !kind!==letter set has_letter=yes
set "rest=%rest:~1%"
if not "%rest%"=="/" goto next_character
if not defined has_letter goto stop

rem diskpart's texts are translated, so each number is probed, up to 16 beyond the last disk.
rem USB disks, SD cards and SAN volumes are erased only if named.
set target=
set found=
set count=0
set limit=16
if not defined disk for /l %%I in (0,1,255) do if %%I lss !limit! call :probe %%I
for /l %%I in (0,1,255) do if "!disk!"=="%%I" call :probe %%I
set "problem=the variable disk is not the number of a disk"
if defined disk if !count! equ 0 goto stop
set "problem=no disk found that is not removable or on a SAN: add its driver with add-os --drivers, or set the variable disk"
if !count! equ 0 goto stop
set "problem=several disks: set the variable disk to one of!found!"
if !count! gtr 1 goto stop

rem "list disk" marks the selected disk. Its size follows a status of one or two words.
>probe.txt echo select disk !target!
>>probe.txt echo list disk
diskpart.exe /s probe.txt >disk.txt
set /a needed=mebibytes!index!
set small=
for /f "tokens=1,3,5,6" %%A in (disk.txt) do if "%%A%%B"=="*!target!" call :compare_size "%%C" "%%D"
for /f "tokens=1,3,6,7" %%A in (disk.txt) do if "%%A%%B"=="*!target!" call :compare_size "%%C" "%%D"
set "problem=disk !target! is too small: the system and its download need at least !needed! MiB"
if defined small goto stop
if defined disk goto permit

rem PCI class 01 is mass storage. Unlike the rest of pnputil's output, the IDs are not translated.
set "problem=pnputil cannot list the devices without a driver: set the variable disk"
pnputil.exe /enum-devices /problem /deviceids >devices.txt
if !errorlevel! equ 0 goto check_drivers
rem Before Windows 11, the option had another name.
pnputil.exe /enum-devices /problem /ids >devices.txt
if !errorlevel! neq 0 goto stop
:check_drivers
set "problem=a storage controller has no driver, so disks may be hidden: use add-os --drivers, or set the variable disk"
set hidden=
for /f "tokens=1,2 delims=_ " %%A in (devices.txt) do (
	for %%C in (00 01 04 05 06 07 08 09 80) do if /i "%%A_%%B"=="PCI\CC_01%%C" set hidden=yes
)
if defined hidden goto stop

rem ---- The permit

rem Windows PE has no boot ID. The cluster needs one to recognise a repeated request.
:permit
set "boot_id=!random!-!random!-!time!"
set "problem=no permit to erase disk !target!: no node with a quorum answered for two minutes"
set reply=
set waited=0
:permit_round
for %%N in (%nodes%) do if not defined reply call :ask_permit %%N
if defined reply goto permit_reply
if !waited! geq 120 goto stop
call :pause
set /a waited+=5
goto permit_round

:permit_reply
if "!reply!"=="granted" goto install
if not "!reply!"=="refused" goto stop
echo No permit to erase disk !target!:!reason!
goto prompt

rem ---- Installation

:install
call :begin "partitioning disk !target!"
>partition.txt echo select disk !target!
>>partition.txt echo online disk noerr
>>partition.txt echo attributes disk clear readonly noerr
>>partition.txt echo clean
>>partition.txt echo convert gpt
>>partition.txt echo create partition efi size=300
>>partition.txt echo format quick fs=fat32 label=System
>>partition.txt echo assign letter=S
>>partition.txt echo create partition msr size=16
>>partition.txt echo create partition primary
>>partition.txt echo format quick fs=ntfs label=Windows
>>partition.txt echo assign letter=W
diskpart.exe /s partition.txt
if !errorlevel! neq 0 goto failed
set erased=yes
mkdir !work!\scratch
if not exist !work!\scratch goto failed

rem The URL names one version of the image, so any node can continue the download.
call :begin "downloading !wim!"
set "file=!work!\install%wim:~-4%"
set size=0
set rounds=0
:download
set before=!size!
for %%N in (%nodes%) do if not "!size!"=="!bytes!" call :download_from %%N
if "!size!"=="!bytes!" goto apply
rem 23 means that curl cannot write.
if !code! equ 23 goto failed_with_code
set /a rounds+=1
if not "!size!"=="!before!" set rounds=0
if !rounds! geq 25 goto failed_with_code
call :pause
goto download

:apply
call :begin "applying image !index!"
dism.exe /Apply-Image /ImageFile:!file! /Index:!index! /ApplyDir:W:\ /CheckIntegrity /ScratchDir:!work!\scratch
if !errorlevel! neq 0 goto failed

if not exist drivers.bin goto answers
call :begin "adding the drivers"
dism.exe /Image:W:\ /Add-Driver /Driver:X:\drivers /Recurse /ScratchDir:!work!\scratch
if !errorlevel! neq 0 goto failed

rem The answer file contains the password. Only SYSTEM and Administrators may read it, and
rem SetupComplete.cmd deletes it before the first logon.
:answers
set "step=storing the answer file"
rmdir /s /q !work!
if not exist W:\Windows\Panther mkdir W:\Windows\Panther
copy /y unattend.xml !answers! >nul
if !errorlevel! neq 0 goto failed
icacls.exe !answers! /inheritance:r /grant:r *S-1-5-18:F *S-1-5-32-544:F
if !errorlevel! neq 0 goto failed
set "scripts=W:\Windows\Setup\Scripts"
if not exist !scripts! mkdir !scripts!
>complete.txt echo @del /f /q %%SystemRoot%%\Panther\unattend.xml
if exist !scripts!\SetupComplete.cmd type !scripts!\SetupComplete.cmd >>complete.txt
copy /y complete.txt !scripts!\SetupComplete.cmd >nul
if !errorlevel! neq 0 goto failed

rem With /s, bcdboot leaves the firmware's boot order alone.
call :begin "bcdboot"
bcdboot.exe W:\Windows /s S: /f UEFI
if !errorlevel! neq 0 goto failed

rem A reboot before the acknowledgement would install the machine again.
set "text=Windows is on disk !target!"
:report_success
call :report ok 3
if not defined reported goto unreported
wpeutil.exe reboot
exit /b 0

:unreported
echo Windows is installed. Waiting for a node to acknowledge that.
goto report_success

:failed
set code=!errorlevel!
:failed_with_code
set "problem=!step! failed with exit code !code!"
:stop
echo Installation failed: !problem!
if defined erased if exist !answers! del /f /q !answers!
set "text=!problem!"
call :report failed 25

rem Windows PE reboots when this script ends, so a prompt keeps the messages on the screen.
:prompt
del /f /q unattend.xml
echo The logs are in X:\Windows\Logs. Type exit to reboot.
cmd.exe
exit /b 1

rem ---- Subroutines

rem ask_node NODE: set the variable served if it has install.wim.
:ask_node
curl.exe -gfsS -m 20 -I -o nul "%1/!image!/!wim!"
if !errorlevel! equ 0 set served=yes
exit /b

rem ask_permit NODE: set the variables reply and reason, or add the time taken to waited.
rem 28 is curl's timeout, and 22 an error status, which a node without a quorum sends after 4 s.
:ask_permit
curl.exe -gfsS -m 20 -o permit.txt -G -d "status=permit&refusal=200&for=!profile!&once=!once!&disk=disk+!target!" --data-urlencode "boot_id=!boot_id!" "%1/phone-home/!report_path!"
set code=!errorlevel!
if !code! equ 28 set /a waited+=20
if !code! equ 22 set /a waited+=4
if !code! neq 0 exit /b
for /f "tokens=1,* delims=:" %%R in (permit.txt) do (
	set "reply=%%R"
	set "reason=%%S"
)
exit /b

rem download_from NODE: continue the download, and update the variables code and size.
:download_from
curl.exe -gf -C - --connect-timeout 10 --speed-limit 1024 --speed-time 20 -o !file! "%1/!image!/!wim!"
set code=!errorlevel!
if exist !file! for %%F in (%file%) do set size=%%~zF
exit /b

rem match_edition INDEX: set the variable index if edition names this image.
:match_edition
if /i "!edition!"=="!edition%1!" set index=%1
if "!edition!"=="%1" set index=%1
exit /b

rem probe NUMBER: count the disk if it exists and may be erased.
:probe
>probe.txt echo select disk %1
>>probe.txt echo detail disk
diskpart.exe /s probe.txt >disk.txt
if !errorlevel! neq 0 exit /b
set /a limit=%1+17
set removable=
for /f "tokens=2 delims=: " %%T in (disk.txt) do if "%%T"=="USB" set removable=yes
for /f "tokens=2 delims=:" %%T in (disk.txt) do (
	if /i "%%T"==" SD" set removable=yes
	if /i "%%T"==" iSCSI" set removable=yes
	if /i "%%T"==" Fibre" set removable=yes
	if /i "%%T"==" Fibre Channel" set removable=yes
	if /i "%%T"==" FibreChannel" set removable=yes
)
if defined removable if not defined disk exit /b
set target=%1
set "found=!found! %1"
set /a count+=1
exit /b

rem compare_size NUMBER UNIT: set the variable small if that is less than needed. diskpart rounds down.
:compare_size
set scale=
if "%~2"=="MB" set scale=1
if "%~2"=="GB" set scale=1024
if not defined scale exit /b
set "number=%~1"
set /a most=number
if not "!most!"=="!number!" exit /b
set /a most=most*scale+scale
if !most! leq !needed! set small=yes
exit /b

rem begin TEXT: name the next step, and report it as progress.
:begin
set "step=%~1"
set "text=%~1"
echo !step!
call :report installing 1
exit /b

rem report STATUS ROUNDS: send the variable text. Sets the variable reported if a node accepts it.
:report
set reported=
set tries=0
:report_round
for %%N in (%nodes%) do if not defined reported call :report_to %%N %1
set /a tries+=1
if defined reported exit /b
if !tries! geq %2 exit /b
call :pause
goto report_round

rem report_to NODE STATUS
:report_to
curl.exe -gfsS -m 20 -o nul -G -d status=%2 --data-urlencode "text=!text!" "%1/phone-home/!report_path!"
if !errorlevel! equ 0 set reported=yes
exit /b

rem Wait for five seconds. Windows PE has no timeout.exe.
:pause
ping.exe -n 6 127.0.0.1 >nul
exit /b
